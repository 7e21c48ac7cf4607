import { defineConfig } from 'oxlint';

const source = ['src/**/*.ts', 'packages/*/src/**/*.ts', 'console/src/**/*.{ts,tsx}'];

// Most of these rules come from the preset `strictTypeChecked` of typescript-eslint. The category "correctness" has others.
const eslintNames = `
  eqeqeq no-array-constructor no-case-declarations no-console no-empty no-fallthrough no-prototype-builtins
  no-regex-spaces no-unexpected-multiline no-useless-constructor no-var object-shorthand prefer-const
  prefer-rest-params prefer-spread preserve-caught-error`;
const typescriptNames = `
  no-dynamic-delete no-empty-object-type no-explicit-any no-extraneous-class no-invalid-void-type no-namespace
  no-non-null-asserted-nullish-coalescing no-non-null-assertion no-require-imports no-unnecessary-type-constraint
  no-unsafe-function-type prefer-literal-enum-member unified-signatures`;
const typedNames = `
  await-thenable no-array-delete no-base-to-string no-deprecated no-duplicate-type-constituents no-floating-promises
  no-for-in-array no-generated-empty-object-type no-implied-eval no-meaningless-void-operator no-misused-promises
  no-misused-spread no-mixed-enums no-redundant-type-constituents no-unnecessary-boolean-literal-compare
  no-unnecessary-condition no-unnecessary-template-expression no-unnecessary-type-arguments
  no-unnecessary-type-assertion no-unnecessary-type-conversion no-unnecessary-type-parameters no-unsafe-argument
  no-unsafe-assignment no-unsafe-call no-unsafe-class-instance-assignment no-unsafe-enum-assignment
  no-unsafe-enum-comparison no-unsafe-member-access no-unsafe-return no-unsafe-unary-minus
  no-useless-default-assignment only-throw-error prefer-promise-reject-errors prefer-reduce-type-parameter
  prefer-return-this-type related-getter-setter-pairs unbound-method use-unknown-in-catch-callback-variable`;

function enable(names: string, prefix = '') {
  const list = names.trim().split(/\s+/);
  return Object.fromEntries(list.map((name) => [prefix + name, 'error']));
}

/** The rules that need type information. */
const typedRules = {
  ...enable(typedNames, 'typescript/'),
  'typescript/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
  // Numbers and booleans print predictably; objects, promises and undefined do not.
  'typescript/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true }],
  'typescript/restrict-plus-operands': [
    'error',
    {
      allowAny: false,
      allowBoolean: false,
      allowNullish: false,
      allowNumberAndString: false,
      allowRegExp: false,
    },
  ],
  'typescript/return-await': ['error', 'error-handling-correctness-only'],
  // `() => clearTimeout(timer)` reads better than the same in braces.
  'typescript/no-confusing-void-expression': [
    'error',
    { ignoreArrowShorthand: true, ignoreVoidReturningFunctions: true },
  ],
};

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
export default defineConfig({
  ignorePatterns: ['*.generated.ts'],
  plugins: ['typescript'],
  jsPlugins: [{ name: 'eslint-js', specifier: 'oxlint-plugin-eslint' }],
  options: { typeAware: true, reportUnusedDisableDirectives: 'error' },
  categories: { correctness: 'error' },
  rules: {
    ...enable(eslintNames),
    ...enable(typescriptNames, 'typescript/'),
    // Only the source and the server example are linted with type information.
    ...Object.fromEntries(Object.keys(typedRules).map((name) => [name, 'off'])),
    'typescript/require-array-sort-compare': 'off',
    // The built-in version of this rule overlooks the next iteration of a loop.
    'eslint-js/no-useless-assignment': 'error',
    'typescript/ban-ts-comment': ['error', { minimumDescriptionLength: 10 }],
    'typescript/consistent-type-imports': ['error', { fixStyle: 'inline-type-imports' }],
    'no-unused-vars': [
      'error',
      { argsIgnorePattern: '^_', ignoreRestSiblings: true, reportVarsOnlyUsedAsTypes: true },
    ],
    'no-irregular-whitespace': [
      'error',
      { skipTemplates: false, skipRegExps: false, skipJSXText: false },
    ],
  },
  overrides: [
    { files: [...source, 'examples/server/*.ts'], rules: typedRules },
    {
      files: ['**/*.js'],
      env: { builtin: true },
      rules: { 'no-undef': 'error', 'no-redeclare': 'error' },
    },
    {
      files: source,
      rules: {
        'max-lines': ['error', { max: 600, skipBlankLines: true, skipComments: true }],
        'max-lines-per-function': ['error', { max: 100, skipBlankLines: true, skipComments: true }],
        'max-params': ['error', { max: 4 }],
        complexity: ['error', 15],
        'max-depth': ['error', 4],
      },
    },
    {
      files: source,
      excludeFiles: readersOfOtherMessages,
      rules: {
        'eslint-js/no-restricted-syntax': [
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
      // A wrong non-null assertion fails the test anyway.
      files: ['test/**/*.ts'],
      rules: {
        'typescript/no-non-null-assertion': 'off',
        'eslint-js/no-restricted-syntax': [
          'error',
          {
            selector:
              ":matches(CallExpression[callee.name='test'], CallExpression[callee.callee.object.name='test']) > :function > BlockStatement > IfStatement:first-child > ReturnStatement[argument=null]",
            message:
              'A test that returns early is reported as passed. Use test.skip or browserTest.',
          },
          {
            selector: "MemberExpression[object.name='jest'][property.name='retryTimes']",
            message: 'A retry hides a rare failure. Fix the cause.',
          },
        ],
      },
    },
    {
      files: ['./*.{js,ts}', '.ci/*.ts', 'bench/**', 'examples/**', 'scripts/**'],
      rules: { 'no-console': 'off' },
    },
    {
      // The rule misreads the recursive list types of graphql-js.
      files: ['src/api/graphql/models/**/*.ts', 'src/api/graphql/role-schema.ts'],
      rules: { 'typescript/no-unsafe-class-instance-assignment': 'off' },
    },
  ],
});
