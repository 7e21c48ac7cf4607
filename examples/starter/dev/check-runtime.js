// This file is plain JavaScript, so that a Node.js that cannot run TypeScript can still say what is needed.
import process from 'node:process';

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);

if (process.platform === 'win32')
  fail(
    '"npm start" runs Postgres, and cannot do that on Windows. Run it in WSL: https://aka.ms/wsl',
  );
if (major < 22 || (major === 22 && minor < 22))
  fail(
    `Node.js 22.22 or newer is required; found ${process.versions.node}. Get it at https://nodejs.org`,
  );

function fail(/** @type {string} */ message) {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}
