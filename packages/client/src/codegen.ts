/**
 * TypeScript types for the schema's custom scalars, for graphql-codegen: `config: { scalars, strictScalars: true }`.
 * Contexts, tokens and cursors are opaque strings.
 */
export const scalars = {
  JSON: 'unknown',
  CausalContext: 'string',
  SessionToken: 'string',
  Cursor: 'string',
  DateTime: 'string',
  Date: 'string',
  Decimal: 'string',
  BigInt: 'string',
  _Any: 'unknown',
} as const;
