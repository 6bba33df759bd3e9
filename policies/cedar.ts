import { createRequire } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import type * as Cedar from '@cedar-policy/cedar-wasm/nodejs';

let loaded: typeof Cedar | undefined;

/**
 * Cedar, loaded at its first use. Of its 4 MB of WebAssembly V8 is to check only what runs, and to optimise only what is
 * hot, and that modestly. With these flags V8 refuses JavaScript that was compiled without them, Node's own too: so they
 * are set this late.
 */
export function cedar(): typeof Cedar {
  if (loaded) return loaded;
  setFlagsFromString('--wasm-lazy-validation');
  setFlagsFromString('--wasm-tiering-budget=100000000');
  setFlagsFromString('--no-wasm-loop-unrolling');
  loaded = createRequire(import.meta.url)('@cedar-policy/cedar-wasm/nodejs') as typeof Cedar;
  return loaded;
}

/**
 * Optimised WebAssembly halves the time of a question, which counts where a site's policies look at each guest. Elsewhere
 * it only costs: V8 takes tens of megabytes for the HTTP parser of undici alone. Holds for the whole process.
 */
export function withoutOptimising(): void {
  setFlagsFromString('--no-wasm-dynamic-tiering');
  setFlagsFromString('--no-wasm-tier-up');
}
