import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { readRecording } from '../../../../src/cli/replay.ts';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { backupCoverageDetector } from '../../../../src/monitoring/conditions/backup-coverage.ts';
import { oldestBackup } from '../../../../src/monitoring/detectors/backups/last-backups.ts';
import { blankDetectorMemory, detectNews } from '../../../../src/monitoring/detectors/index.ts';
import { drawnCard } from '../../../support/fakes/wording.ts';

/** Recorded answers of real HA code through the watch and into incidents: what the channel would show. */

const events = fileURLToPath(new URL('../../../fixtures/recordings/events/ha', import.meta.url));

function lived(file: string) {
  const { cluster, observations } = readRecording(readFileSync(`${events}/${file}.json`, 'utf8'), file);
  let memory = blankDetectorMemory(cluster);
  const all = new Map<string, Incident>();
  const titles: string[] = [];
  const take = (news: Parameters<typeof groupNews>[1], at: number) => {
    for (const incident of groupNews([...all.values()], news, at * 1000).changed) {
      all.set(incident.id, incident);
      const { title } = drawnCard(incident, {
        zone: 'Europe/Paris',
        nameOf: String,
        now: at * 1000,
      });
      if (titles.at(-1) !== title) titles.push(title);
    }
  };
  for (const observation of observations) {
    const seen = detectNews(memory, observation);
    memory = seen.memory;
    take(seen.news, observation.at);
    // Told once more, as after a crash between taking and noting that it was taken.
    take(seen.news, observation.at);
  }
  const at = observations.at(-1)!.at;
  const cards = [...all.values()].map((incident) =>
    drawnCard(incident, { zone: 'Europe/Paris', nameOf: String, now: at * 1000 }),
  );
  return { incidents: [...all.values()], cards, titles, memory };
}

describe('recorded', () => {
  test('a power loss is one thread that ends with who moved where and how much was lost', () => {
    const { incidents, cards, titles, memory } = lived('ha-01-node-power-loss');
    expect(incidents.map(({ key }) => key)).toEqual(['node/ovh2']);
    expect(cards[0]!.title).toBe('Failover from ovh2: 103 robotoff and 110 metabase run on ovh3');
    const text = cards[0]!.lines!.join('\n');
    expect(text).toMatch(
      /103 robotoff lost up to 3 min 4\d s of changes \(4 min 5\d s if its node was only cut off\)\./,
    );
    expect(text).toMatch(
      /110 metabase lost up to 3 min 4\d s of changes \(4 min 5\d s if its node was only cut off\)\./,
    );
    expect(text).toContain('To keep them: {root}replication keep node:ovh2');
    expect(titles.length).toBeGreaterThan(1);
    expect(oldestBackup(memory)).toEqual({});
    const coverage = { ...backupCoverageDetector.initialMemory, good: { 110: 50, 103: 100, 999: 1 } };
    expect(oldestBackup({ ...memory, parts: { ...memory.parts, [backupCoverageDetector.name]: coverage } })).toEqual({
      backup: { vmid: 110, at: 50, name: 'metabase' },
    });
  });

  test.each([
    'ha-02-planned-migration',
    'ha-03-reboot-frozen',
    'ha-06-shutdown-policy-migrate',
    'ha-07-node-maintenance',
  ])('%s alarms nobody', (file) => {
    const { incidents } = lived(file);
    expect(incidents.filter(({ severity }) => severity !== 'notice').map(({ kind }) => kind)).toEqual([]);
  });

  test('no recording makes a card that contradicts itself, or two threads of one node', () => {
    for (const file of readdirSync(events).filter((name) => /^ha-\d+-[^.]+\.json$/.test(name))) {
      const { incidents, cards } = lived(file.replace(/\.json$/, ''));
      const keys = incidents.map(({ key }) => key);
      expect(keys, file).toEqual([...new Set(keys)]);
      for (const { title, lines = [] } of cards) {
        expect(title, file).not.toMatch(/undefined|NaN|Infinity/);
        expect(lines.join('\n'), file).not.toMatch(/undefined|NaN|Infinity/);
        expect(lines, file).toEqual([...new Set(lines)]);
      }
    }
  });
});
