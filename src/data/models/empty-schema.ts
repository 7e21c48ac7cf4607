import type { CompiledSchema } from './model.ts';

/** Whether a schema file has only white space and comments. A forced push of such a file removes every model. */
export function isEmptySchema(sdl: string): boolean {
  return sdl.replace(/#.*/g, '').trim() === '';
}

/** Gateways of every version parse `typeDefs`, and a document cannot be empty. A built-in scalar adds nothing. */
export const noModels: CompiledSchema = { models: [], typeDefs: 'scalar ID\n' };
