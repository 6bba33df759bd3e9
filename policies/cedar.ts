import { createRequire } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import type * as Cedar from '@cedar-policy/cedar-wasm/nodejs';

let loaded: typeof Cedar | undefined;

/**
 * Cedar, loaded at its first use. Of its 4 MB of WebAssembly V8 is to check only what runs, and to optimise only what is
 * hot. With these flags V8 refuses JavaScript that was compiled without them, Node's own too: so they are set this late.
 */
export function cedar(): typeof Cedar {
  if (loaded) return loaded;
  setFlagsFromString('--wasm-lazy-validation');
  setFlagsFromString('--wasm-tiering-budget=100000000');
  loaded = createRequire(import.meta.url)('@cedar-policy/cedar-wasm/nodejs') as typeof Cedar;
  return loaded;
}
