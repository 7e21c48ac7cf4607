import type { CodegenConfig } from '@graphql-codegen/cli';
import { scalars } from 'quorate-client/codegen';
import { gatewayUrl } from './dev/gateway.ts';

/** Generates a typed document for each operation, from the schema of the running gateway. */
const config: CodegenConfig = {
  schema: `${gatewayUrl}/app/graphql`,
  // Keeps deprecated input fields and arguments, such as a field's name before `@renamed`.
  config: { inputValueDeprecation: true },
  documents: 'src/**/*.graphql',
  generates: {
    'src/api.generated.ts': {
      plugins: ['typescript-operations', 'typed-document-node'],
      config: {
        scalars,
        strictScalars: true,
        enumsAsTypes: true,
        useTypeImports: true,
        documentNodeImport: '@apollo/client#TypedDocumentNode',
      },
    },
  },
};

export default config;
