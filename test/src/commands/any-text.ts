import fc from 'fast-check';
import { expect } from 'vitest';
import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { makeRegistry } from '../../../src/commands/registry.ts';
import { Failed, plainFailure } from '../../../src/core/failure.ts';

export const registry = makeRegistry(commands, ['off', 'lab'], sharedOptions);

/** Runs it; only an expected failure may come out, and it says what, why and what next. */
export function soundOrFailed(work: () => unknown): void {
  try {
    work();
  } catch (error) {
    expect(error).toBeInstanceOf(Failed);
    const { kind, what, next } = plainFailure((error as Failed).failure);
    expect(kind).toBe('bad-input');
    // The title may say all of why.
    expect([what, next].every((text) => text.length > 0)).toBe(true);
  }
}

/** Any UTF-16, lone surrogates included, with a lean towards what the parser looks at. */
export const anyText = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.array(fc.integer({ min: 0, max: 0xffff })).map((units) => String.fromCharCode(...units)),
  fc
    .array(
      fc.oneof(
        fc.constantFrom(...' \t\n:"\'“”„‘’«»\\-?', '--help', 'ct', 'create', 'help', 'node:', 'hostname:', '/pve '),
        fc.string({ unit: 'grapheme', maxLength: 4 }),
      ),
    )
    .map((parts) => parts.join('')),
  fc.constantFrom('__proto__:x', 'constructor:x', 'toString', 'ct create __proto__:x', 'ct hasOwnProperty'),
);
