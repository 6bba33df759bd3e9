import { createRequire } from 'node:module';
import type * as Cedar from '@cedar-policy/cedar-wasm/nodejs';
import { compileWasmLazily } from '../src/core/v8-flags.cjs';

let library: typeof Cedar | undefined;

/** Cedar's library. It is loaded at its first use, because V8's flags for it must be set as late as possible. */
export function cedar(): typeof Cedar {
  if (library) return library;
  compileWasmLazily();
  library = createRequire(import.meta.url)('@cedar-policy/cedar-wasm/nodejs') as typeof Cedar;
  return library;
}
