import { describe, expect, test } from 'vitest';
import { pictureAsSvg } from '../../../adapters/pictures/index.ts';
import { historySamplesFrom } from '../../../adapters/proxmox/history.ts';
import { graphCard } from '../../../handlers/cards/graphs.ts';
import type { CurvesPicture } from '../../../src/core/chat/picture.ts';
import { RrdAnswer } from '../../../src/core/pve/answers/for-commands.ts';
import { OPS, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

describe('in chat', () => {
  let world: World;

  const picturesFor = (user: string) =>
    world.slack
      .messages(OPS, { as: user })
      .filter(({ ephemeralTo }) => ephemeralTo === user)
      .flatMap(({ blocks }) => blocks.filter(({ type }) => type === 'image').map(({ alt_text: alt }) => String(alt)));

  test('the button of ct show brings a picture that only the asker sees, also when Slack is not ready for it at once', async () => {
    world = await openTestWorld({ automations: [], pictures: true });
    await world.vera.says('ct show 103');
    await world.vera.clicks('Graphs', 'CT 103');
    await world.vera.reads('CT 103 nutrition: the last day');
    world.slack.failNext('chat.postEphemeral', { kind: 'error', error: 'invalid_blocks' });
    await world.vera.clicks('Graphs of the last week');
    await world.vera.reads('CT 103 nutrition: the last week', 'on average', 'Graphs of the last month');
    expect(picturesFor('U0000VERA')).toEqual([
      expect.stringContaining('last day'),
      expect.stringMatching(/last week.*Processor.*Memory.*Root disk.*Network: in/),
    ]);
    expect(world.oscar.sees().join()).not.toContain('the last week');
  });

  test('a node of 8.4 has its graphs too, in words where no picture can be drawn', async () => {
    world = await openTestWorld({ automations: [], pve: '8.4' });
    await world.vera.says('node show ovh1 graph:Day');
    await world.vera.reads('Node ovh1: the last day', 'Processor', 'Memory', 'Root disk', 'Network');
  });
});

describe('from what Proxmox has recorded', () => {
  const NOW = Date.UTC(2026, 11, 1, 12) / 1000;
  const GIB = 1024 ** 3;
  const cardOf = (rows: unknown[]) =>
    graphCard(
      'VM 200 erp',
      { command: 'vm show', options: { vmid: '200' } },
      'day',
      historySamplesFrom(RrdAnswer.parse(rows)),
      {
        clock: { now: () => NOW * 1000, wait: async () => undefined },
        zone: 'Europe/Paris',
      },
    );
  const day = (change: (minute: number) => object = () => ({})) =>
    Array.from({ length: 1440 }, (_, minute) => ({
      time: NOW - 86_400 + minute * 60,
      ...{ cpu: 0.1, maxcpu: 4, mem: GIB, maxmem: 4 * GIB, disk: 0, maxdisk: 32 * GIB },
      ...{ diskread: 0, diskwrite: 2048, netin: 100, netout: 100 },
      ...change(minute),
    }));
  const chartsOf = (rows: unknown[]) => (cardOf(rows).picture as CurvesPicture).charts;

  test('of a root disk the words say where it is heading, or that it is as it was', () => {
    const words = (disk: (minute: number) => number) =>
      cardOf(day((minute) => ({ disk: disk(minute) * GIB }))).facts?.find(({ label }) => label === 'Root disk')?.value;
    expect(words(() => 2)).toBe('2 GiB, as at the start');
    expect(words((minute) => (minute < 700 ? 2 : 5))).toBe('from 2 GiB to 5 GiB');
    expect(words((minute) => (minute === 843 ? 9 : 2))).toBe('2 GiB, as at the start, at most 9 GiB (Tue 03:03)');
  });

  test('a peak of one minute is in the words, with its time, and in the picture', () => {
    const rows = day((minute) => (minute === 843 ? { cpu: 0.97 } : {}));
    expect(cardOf(rows).facts?.[0]).toEqual({
      label: 'Processor, 4 cores',
      value: '10 % on average, at most 97 % (Tue 03:03)',
    });
    expect(chartsOf(rows)[0]!.curves[0]!.points).toContainEqual([rows[843]!.time, 0.97]);
  });

  test('the disk of a VM, which Proxmox reports as 0, is not drawn as empty', () => {
    expect(chartsOf(day()).map(({ title }) => title)).toEqual(['Processor, 4 cores', 'Memory', 'Disks', 'Network']);
  });

  test('hours without a record are a gap in the line, and do not lower the average', () => {
    const card = cardOf(day().map((row, minute) => (minute >= 480 && minute < 960 ? { time: row.time } : row)));
    expect(card.facts?.[0]?.value).toBe('10 % on average');
    expect(card.footer).toContain('gaps');
    const [, line] = /<path d="(M[^"]*h0L[^"]*)"/.exec(pictureAsSvg(card.picture!))!;
    expect(line!.match(/M/g)).toHaveLength(2);
  });

  test('what is older than a day is left out, and nothing at all is said as such', () => {
    const card = cardOf([{ time: NOW - 30 * 3600, cpu: 0.9, mem: GIB }, { time: NOW - 60 }]);
    expect(card.title).toBe('VM 200 erp: Proxmox has recorded nothing in the last day');
    expect(card.picture).toBeUndefined();
  });
});
