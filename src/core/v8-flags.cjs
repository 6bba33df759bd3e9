// @ts-check
// biome-ignore-all lint/style/useNodejsImportProtocol: The launcher loads this file on Nodes that do not know `node:`.
'use strict';
// Every V8 flag that Bascule sets stands here. The file is CommonJS because the launcher reads it on an old Node.
const { setFlagsFromString } = require('v8');

/**
 * The launcher puts these on Node's command line to save memory: one compiler thread, and a limit to the young
 * generation. With most other flags there, V8 would compile all of Node's own JavaScript anew.
 */
const LAUNCH_FLAGS = ['--v8-pool-size=1', '--max-semi-space-size=16'];

/**
 * Cedar is 4 MB of WebAssembly. V8 then validates only what runs, and optimises only what is hot, and that modestly.
 * Call this as late as possible: afterwards V8 refuses cached JavaScript that was compiled without these flags, Node's
 * own included.
 */
function compileWasmLazily() {
  setFlagsFromString('--wasm-lazy-validation');
  setFlagsFromString('--wasm-tiering-budget=100000000');
  setFlagsFromString('--no-wasm-loop-unrolling');
}

/**
 * Optimised WebAssembly halves the time of a policy question, which counts where a site's policies look at each guest.
 * Elsewhere it only costs: V8 takes tens of megabytes to optimise the HTTP parser of undici alone. This holds for the
 * whole process.
 */
function disableWasmOptimiser() {
  setFlagsFromString('--no-wasm-dynamic-tiering');
  setFlagsFromString('--no-wasm-tier-up');
}

/**
 * V8 takes a bot that rests between its polls for idle, and collects the whole heap whenever that has grown by a few
 * megabytes. With a large cluster that is after nearly every poll. V8 reads this flag after each collection, so it can
 * be set late, and small clusters keep their small heap.
 */
function letHeapDouble() {
  setFlagsFromString('--heap-growing-percent=100');
}

module.exports = { LAUNCH_FLAGS, compileWasmLazily, disableWasmOptimiser, letHeapDouble };
