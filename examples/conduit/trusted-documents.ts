/** Prints the site's operations exactly as Apollo Client sends them, for a gateway's `documents.path`. */
import { addTypenameToDocument, print } from '@apollo/client/utilities';
import * as api from './src/api.generated.ts';

const operations = Object.entries(api)
  .filter(([name]) => name.endsWith('Document'))
  .map(([name, document]) => [name, print(addTypenameToDocument(document))]);

process.stdout.write(`${JSON.stringify(Object.fromEntries(operations), undefined, 2)}\n`);
