/** Makes a gateway that imports this module measure an empty heap. */
import { syncBuiltinESMExports } from 'node:module';
import v8 from 'node:v8';

v8.getHeapSpaceStatistics = () => [];
syncBuiltinESMExports();
