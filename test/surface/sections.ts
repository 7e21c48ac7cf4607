import type { Edge } from '../support/edge.ts';
import {
  commandLine,
  consolePages,
  directives,
  environment,
  errorCodes,
  exitCodes,
  metrics,
  packageExports,
  schemaFileTypes,
  settings,
  topologyOutput,
} from './declared.ts';
import { headers, jsonOutput, requestErrors } from './observed.ts';

/** The sections of a surface.json, and the function that describes each for this checkout. */
export const sections: Readonly<Record<string, (edge: Edge) => string[] | Promise<string[]>>> = {
  errorCodes,
  requestErrors,
  commandLine,
  jsonOutput,
  topologyOutput,
  settings,
  environment,
  headers,
  metrics,
  packageExports,
  exitCodes,
  directives,
  schemaFileTypes,
  consolePages,
};
