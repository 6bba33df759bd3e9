import { createHash } from 'node:crypto';
import type { AllowedArgument, AllowedScript } from '../../../../src/core/node-program/node-allowances.ts';

/** A script with its entry for the node's list, and the arguments of `script.run` that ask for it. */
export function listedScript(name: string, body: string, more: Partial<AllowedScript> = {}) {
  const script = `#!/bin/sh\n${body}\n`;
  const sha256 = createHash('sha256').update(script).digest('hex');
  const entry: AllowedScript = { name, sha256, guests: ['103'], node: true, seconds: 60, args: [], ...more };
  return { entry, args: { run: 'run-1', name, script, values: [] as string[], seconds: entry.seconds } };
}

export const EVERY_KIND_OF_ARGUMENT: readonly AllowedArgument[] = [
  { name: 'what', choices: ['all', 'old'] },
  { name: 'days', min: 1, max: 30 },
  { name: 'note', pattern: '.+', maxLength: 40, optional: true },
];

/** Values that those arguments refuse, each with the node's reason. */
export const REFUSED_VALUES: readonly (readonly [readonly string[], string])[] = [
  [['none', '7', 'x'], 'what is none of its choices'],
  [['', '7', 'x'], 'what is missing'],
  [['all\n', '7', 'x'], 'what begins with a dash, holds a control character'],
  [['all', '31', 'x'], 'days is not a whole number from 1 to 30'],
  [['all', '07', 'x'], 'days is not a whole number'],
  [['all', '1e1', 'x'], 'days is not a whole number'],
  [['all', '٧', 'x'], 'days is not a whole number'],
  [['all', '7', '-rf'], 'note begins with a dash'],
  [['all', '7', 'a\nb'], 'note begins with a dash, holds a control character'],
  [['all', '7', 'a\0b'], 'note begins with a dash, holds a control character'],
  [['all', '7', 'x'.repeat(41)], 'note has more than 40 characters'],
  [['all', '7'], 'with 3 values, not 2'],
];

/** A shell would make something else of every part of this value. */
export const ODD_VALUE = `it's "é" $(id) \`id\` * \\n; {run} `;
