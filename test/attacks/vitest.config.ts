import { defineConfig } from 'vitest/config';
import { patience, retry, Shaky } from '../setup/shaky.ts';
import { Sentences } from './sentences.ts';

/** The attacks: whole bots on loopback, many attacks on each, under two minutes on two cores. */
export default defineConfig({
  test: {
    root: new URL('../..', import.meta.url).pathname,
    include: ['test/attacks/**/*.attack.test.ts'],
    globalSetup: ['test/setup/memory-disk.ts', 'test/setup/compile-cache.ts'],
    setupFiles: ['test/setup/fixed-moment.ts', 'test/setup/no-garbled-text.ts'],
    maxWorkers: 2,
    testTimeout: 40_000,
    hookTimeout: 40_000,
    retry,
    expect: patience,
    reporters: [new Sentences(), new Shaky()],
  },
});
