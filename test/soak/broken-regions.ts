import { levels } from '../../src/data/metadata/levels.ts';

// Preloaded into gateways by `--control --regions`. EACH_QUORUM waits only for the gateway's own region.
Object.assign(levels.EACH_QUORUM, { scope: 'local' });
