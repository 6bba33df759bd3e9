import { expect, test } from 'vitest';
import { PAGER_TOKEN } from '../../../../support/platforms/pager-services.ts';
import { answering, PAGE, send } from '../pager-calls.ts';

test('a plain webhook gets the JSON that was released, also at an address that looks like another service', async () => {
  const bodies: unknown[] = [];
  const origin = await answering(({ body }) => {
    bodies.push(JSON.parse(String(body)));
    return { status: 200, text: `<html>${'thanks '.repeat(100_000)}` };
  });
  const fields = { team: 'ops', priority: 3 };
  const results = [
    await send({ url: `${origin}/hooks/${PAGER_TOKEN}`, fields }, { link: 'https://example.org' }),
    await send({ service: 'webhook', url: `${origin}/message?token=1`, fields }),
  ];
  expect(results.map(({ isTaken }) => isTaken)).toEqual([true, true]);
  const json = {
    id: 'k3f9',
    state: 'alerting',
    title: PAGE.title,
    message: PAGE.lines.join('\n'),
    severity: 'critical',
    cluster: 'off',
    at: '2027-01-13T00:00:00.000Z',
    ...fields,
  };
  expect(bodies).toEqual([json, json]);
});
