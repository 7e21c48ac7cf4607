import { defineConfig } from 'vite';
import { gatewayUrl } from './dev/gateway.ts';
import { devSignIn } from './dev/sign-in.ts';

export default defineConfig({
  plugins: [devSignIn()],
  server: {
    port: Number(process.env['APP_PORT'] ?? 5173),
    proxy: { '^(/app)?/graphql': { target: gatewayUrl, ws: true } },
    // The databases write here constantly.
    watch: { ignored: ['**/.quorate/**'] },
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
