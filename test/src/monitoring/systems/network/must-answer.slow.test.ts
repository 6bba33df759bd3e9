import { expect, test } from 'vitest';
import { NetworkDriver } from './network-driver.ts';
import { fine, NODES, pings } from './sample-answers.ts';

test('an address that must answer is one alert for all nodes', () => {
  const cluster = new NetworkDriver(NODES, { mustAnswer: { 'baie été': '10.9.0.1' } });
  expect(
    cluster.lives(
      9,
      pings(() => 'silent'),
    ),
  ).toEqual(['Address UNREACHABLE: baie été (10.9.0.1)']);
  expect(cluster.lives(1, pings(fine))).toEqual(['baie été (10.9.0.1) answers again']);
});
