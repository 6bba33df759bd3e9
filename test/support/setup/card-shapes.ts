import { appendFileSync } from 'node:fs';
import { afterAll, beforeEach, expect } from 'vitest';
import { takeMisshapen } from '../fakes/watch-cards.ts';
import { SHAPE_EXCEPTIONS } from '../oracles/card-shape-exceptions.ts';

/** With the name of a file in this variable, all findings are appended to it as JSON, and no test fails for them. */
const FINDINGS_FILE = process.env['BASCULE_CARD_FINDINGS'];

function check(): void {
  const file = expect.getState().testPath;
  const found = takeMisshapen().map((one) => ({ ...one, isListed: !!SHAPE_EXCEPTIONS[one.kind]?.includes(one.rule) }));
  const unlisted = found.filter(({ isListed }) => !isListed);
  if (!FINDINGS_FILE) expect(unlisted, 'Move something to Details. Do not join sentences.').toEqual([]);
  else for (const one of found) appendFileSync(FINDINGS_FILE, `${JSON.stringify({ ...one, file })}\n`);
}

beforeEach(({ onTestFinished }) => onTestFinished(check));
afterAll(check);
