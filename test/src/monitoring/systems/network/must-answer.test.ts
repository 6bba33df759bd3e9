import { expect, test } from 'vitest';
import { assessMustAnswer } from '../../../../../src/monitoring/systems/network/must-answer.ts';
import { contextWith, read } from './three-nodes.ts';

test.each<[string, string[], boolean]>([
  ['router', ['ovh1'], true],
  ['switch', ['ovh1'], false],
  ['router', ['ovh1', 'ovh2'], false],
])('the router answers ovh1: %s from %j', (name, about, isProven) => {
  const memory = { pings: { ovh1: read([{ address: '192.0.2.254', result: 'ok' }]) } };
  const [router] = assessMustAnswer(memory as never, contextWith());
  expect(router?.proves?.(`network/address/${name}`, about)).toBe(isProven);
});
