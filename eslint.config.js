import graphql from '@graphql-eslint/eslint-plugin';
import { defineConfig } from 'eslint/config';

/** Rules for the GraphQL schema. oxlint.config.ts has those for the code. */
export default defineConfig({
  files: ['schema.graphql'],
  languageOptions: {
    parser: graphql.parser,
    parserOptions: { graphQLConfig: { schema: './schema.graphql' } },
  },
  plugins: { '@graphql-eslint': graphql },
  rules: {
    '@graphql-eslint/known-type-names': 'error',
    '@graphql-eslint/known-directives': 'error',
    '@graphql-eslint/known-argument-names': 'error',
    '@graphql-eslint/possible-type-extension': 'error',
    '@graphql-eslint/unique-type-names': 'error',
    '@graphql-eslint/unique-field-definition-names': 'error',
    '@graphql-eslint/unique-enum-value-names': 'error',
    '@graphql-eslint/unique-operation-types': 'error',
    '@graphql-eslint/provided-required-arguments': 'error',
    '@graphql-eslint/lone-schema-definition': 'error',
    '@graphql-eslint/no-unreachable-types': 'error',
    '@graphql-eslint/no-hashtag-description': 'error',
    '@graphql-eslint/require-deprecation-reason': 'error',
    '@graphql-eslint/require-nullable-fields-with-oneof': 'error',
    '@graphql-eslint/require-description': [
      'error',
      {
        types: true,
        rootField: true,
        FieldDefinition: true,
        InputValueDefinition: true,
        EnumValueDefinition: true,
        DirectiveDefinition: true,
      },
    ],
    '@graphql-eslint/naming-convention': [
      'error',
      {
        // A schema file cannot declare a name that starts with "_", so a new built-in type with one takes no tenant's name.
        allowLeadingUnderscore: true,
        types: 'PascalCase',
        FieldDefinition: 'camelCase',
        InputValueDefinition: 'camelCase',
        DirectiveDefinition: 'camelCase',
        EnumValueDefinition: 'UPPER_CASE',
      },
    ],
  },
});
