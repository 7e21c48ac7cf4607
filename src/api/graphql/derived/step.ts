import type { Operation } from '../execution/runner.ts';
import type { TenantSchema } from '../tenant-schemas/tenant-schema.ts';
import type { QuorateExtension } from './extension.ts';

/** An operation whose document is valid for a tenant's schema. Its variables have not been checked. */
export interface TypedOperation extends Operation {
  readonly models: TenantSchema;
}

/**
 * May replace the document, through `models.derive`, and add variables. It keeps the operation's name, and the names of
 * the caller's variables, by which their JSON text is found.
 */
export type Step = (operation: TypedOperation, extension: QuorateExtension) => TypedOperation;
