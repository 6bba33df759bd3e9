import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readDetectorMemory } from '../../src/monitoring/stored-memory/index.ts';
import { DetectorDriver } from '../src/monitoring/detector-driver.ts';
import { FIRST_HEALTHY_POLL, FIRST_POLL_AFTER_UPGRADE, playPoll } from './conditions-scenario.ts';

/** Each line is what the detectors of a release remembered, and had opened, after the first polls of the scenario. */
const stored: { release: string; open: string[]; memory: unknown }[] = readFileSync(
  new URL('conditions.jsonl', import.meta.url),
  'utf8',
)
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line));

test.each(stored)('the open alerts of $release are not posted again, and end on proof', ({ open, memory }) => {
  const watch = new DetectorDriver();
  watch.memory = readDetectorMemory(memory, 'off');
  const polls = (from: number, to: number) => {
    for (let poll = from; poll < to; poll += 1) {
      playPoll(
        poll,
        (answer) => watch.sees(answer.endpoint, answer.data, answer.at, answer),
        (at) => watch.waits(at),
      );
      watch.memory = readDetectorMemory(watch.memory, 'off');
    }
    return watch.news.filter(({ incident }) => open.includes(incident));
  };
  expect(open.length).toBeGreaterThanOrEqual(7);
  expect(polls(FIRST_POLL_AFTER_UPGRADE, FIRST_HEALTHY_POLL)).toEqual([]);
  const ends = polls(FIRST_HEALTHY_POLL, FIRST_HEALTHY_POLL + 3);
  expect(ends.map(({ incident }) => incident).sort()).toEqual(open);
  expect(ends.filter(({ phase, unseen }) => phase !== 'ends' || unseen)).toEqual([]);
});
