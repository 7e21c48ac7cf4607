import { defineConfig } from 'vite';
import { devSignIn } from './dev-sign-in.ts';

export default defineConfig({
  plugins: [devSignIn()],
  server: {
    fs: {
      deny: [
        '**/.quorate/**',
        '*.backup{,.part,.incomplete}',
        '**/.git/**',
        '.env',
        '.env.*',
        '.npmrc',
        '*.{crt,pem,key}',
      ],
    },
  },
});
