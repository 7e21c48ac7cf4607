import { defineConfig, globalIgnores } from 'eslint/config';
import js from '@eslint/js';
import graphql from '@graphql-eslint/eslint-plugin';
import tseslint from 'typescript-eslint';

/** Selects a variable or property that holds the text of an error. */
const message = ['name', 'property.name', 'expression.property.name']
  .map((path) => `[${path}=/^(message|problem|reason|hint)$/]`)
  .join(', ');
const searches =
  'includes|startsWith|endsWith|indexOf|search|match|matchAll|replace|replaceAll|split';

/** The files that read the messages of other programs, which offer nothing better. */
const readersOfOtherMessages = [
  // graphql-js
  'packages/client/src/keys/older-gateway.ts',
  'src/api/compiler/parse-source.ts',
  'src/api/graphql/{documents/documents,mask-errors,variable-errors}.ts',
  'src/app/cli/client/graphql-client.ts',
  // Apollo Client, Node.js, RE2 and Postgres
  'packages/client/src/links/resume-policy.ts',
  'src/app/cli/args.ts',
  'src/data/models/validation/pattern.ts',
  'src/replication/replica/postgres/{connection/session,inspect}.ts',
];

/** Style rules. test/tidy.test.ts checks the layers and banned imports. */
export default defineConfig(
  globalIgnores(['**/dist/', 'coverage/', '**/.quorate/', '**/*.generated.ts']),
  {
    files: ['**/*.{js,ts,tsx}'],
    extends: [js.configs.recommended, ...tseslint.configs.strictTypeChecked],
    languageOptions: {
      parserOptions: {
        projectService: true,
        tsconfigRootDir: import.meta.dirname,
      },
    },
    linterOptions: { reportUnusedDisableDirectives: 'error' },
    rules: {
      '@typescript-eslint/consistent-type-imports': ['error', { fixStyle: 'inline-type-imports' }],
      '@typescript-eslint/switch-exhaustiveness-check': [
        'error',
        { considerDefaultExhaustiveForUnions: true },
      ],
      // Numbers and booleans print predictably; objects, promises and undefined do not.
      '@typescript-eslint/restrict-template-expressions': [
        'error',
        { allowNumber: true, allowBoolean: true },
      ],
      // `() => clearTimeout(timer)` reads better than the same in braces.
      '@typescript-eslint/no-confusing-void-expression': [
        'error',
        { ignoreArrowShorthand: true, ignoreVoidReturningFunctions: true },
      ],
      '@typescript-eslint/no-unused-vars': [
        'error',
        { argsIgnorePattern: '^_', ignoreRestSiblings: true },
      ],
      // An implementation of an async interface may have nothing to await.
      '@typescript-eslint/require-await': 'off',
      '@typescript-eslint/only-throw-error': 'error',
      eqeqeq: 'error',
      'no-console': 'error',
      'prefer-const': 'error',
      'object-shorthand': 'error',
    },
  },
  {
    files: ['src/**/*.ts', 'packages/*/src/**/*.ts', 'console/src/**/*.{ts,tsx}'],
    rules: {
      'max-lines': ['error', { max: 600, skipBlankLines: true, skipComments: true }],
      'max-lines-per-function': ['error', { max: 100, skipBlankLines: true, skipComments: true }],
      '@typescript-eslint/max-params': ['error', { max: 4 }],
      complexity: ['error', 15],
      'max-depth': ['error', 4],
    },
  },
  {
    files: ['src/**/*.ts', 'packages/*/src/**/*.ts', 'console/src/**/*.{ts,tsx}'],
    ignores: readersOfOtherMessages,
    rules: {
      'no-restricted-syntax': [
        'error',
        ...[
          // Splitting a message into lines does not depend on its words.
          `CallExpression[callee.property.name=/^(${searches})$/]:not([arguments.0.value='\n']) > .callee > .object:matches(${message})`,
          `CallExpression[callee.property.name=/^(test|exec)$/] > .arguments:matches(${message})`,
        ].map((selector) => ({
          selector,
          message:
            "The wording of a message can change. Put the value in the error's details, or mark it: see Phrase in src/base/errors.ts.",
        })),
      ],
    },
  },
  {
    // Only the source and the server example are type-checked. Tests and tooling are linted without type information.
    files: ['**/*.{js,ts,tsx}'],
    ignores: ['src/**', 'packages/*/src/**', 'console/src/**', 'examples/server/*.ts'],
    extends: [tseslint.configs.disableTypeChecked],
    languageOptions: { parserOptions: { projectService: false } },
  },
  {
    // A wrong non-null assertion fails the test anyway.
    files: ['test/**/*.ts'],
    rules: {
      '@typescript-eslint/no-non-null-assertion': 'off',
      'no-restricted-syntax': [
        'error',
        {
          selector:
            ":matches(CallExpression[callee.name='test'], CallExpression[callee.callee.object.name='test']) > :function > BlockStatement > IfStatement:first-child > ReturnStatement[argument=null]",
          message: 'A test that returns early is reported as passed. Use test.skip or browserTest.',
        },
        {
          selector: "MemberExpression[object.name='jest'][property.name='retryTimes']",
          message: 'A retry hides a rare failure. Fix the cause.',
        },
      ],
    },
  },
  {
    files: ['*.{js,ts}', '.ci/*.ts', 'bench/**', 'examples/**', 'scripts/**'],
    rules: { 'no-console': 'off' },
  },
  {
    // The rule overflows the stack on the recursive list types of graphql-js.
    files: ['src/api/{compiler,graphql/models}/**/*.ts', 'src/api/graphql/role-schema.ts'],
    rules: { '@typescript-eslint/no-unsafe-class-instance-assignment': 'off' },
  },
  {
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
  },
);
