import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { patience, retry, Shaky } from './setup/shaky.ts';

/** The everyday suite: whole bot, real wires on loopback, under three minutes on two cores. */
export default defineConfig({
  test: {
    root: new URL('..', import.meta.url).pathname,
    include: ['test/**/*.test.ts'],
    // `*.slow.test.ts` go through every case of one subject, or start many processes; they run with the system tests.
    exclude: ['test/system/**', 'test/attacks/**', 'test/fuzz/**', 'test/node/**', 'test/**/*.slow.test.ts'],
    globalSetup: ['test/setup/memory-disk.ts', 'test/setup/compile-cache.ts'],
    setupFiles: ['test/setup/fixed-moment.ts', 'test/setup/seed.ts', 'test/setup/no-garbled-text.ts'],
    retry,
    expect: patience,
    reporters: ['default', new Shaky()],
    // Tests wait for the network half of their time. A worker takes half a gigabyte.
    maxWorkers: Math.min(2 * availableParallelism(), 8),
    // Files share a process: starting anew for each took a third of the time. So a test leaves nothing of its own behind.
    isolate: false,
    // Real time: for machines that do other things as well.
    testTimeout: 40_000,
    hookTimeout: 40_000,
  },
});
