import { defineConfig } from 'vitest/config';

const MINUTE = 60_000;

/** The node program on a real kernel with real ZFS, in a machine that QEMU runs. */
export default defineConfig({
  test: {
    root: new URL('../..', import.meta.url).pathname,
    include: ['test/node/**/*.test.ts'],
    globalSetup: ['test/node/global-setup.ts'],
    setupFiles: ['test/setup/no-garbled-text.ts'],
    // Where the CPU is emulated, two calls at once trip the program's own time limits.
    fileParallelism: false,
    env: { BASCULE_TEST_WAIT: process.env['BASCULE_TEST_WAIT'] ?? String(4 * MINUTE) },
    reporters: ['verbose'],
    testTimeout: 15 * MINUTE,
    hookTimeout: 15 * MINUTE,
  },
});
