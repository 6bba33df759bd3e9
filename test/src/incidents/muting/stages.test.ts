import { describe, expect, test } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import { expectedReason } from '../../../../src/incidents/muting/stages.ts';
import { backup, lived, node } from '../grouping/sample-news.ts';

describe('silences', () => {
  const silence = { id: 's1', source: 'silence', reason: 'new RAM', by: 'oscar' } as const;
  const of = (...news: News[]) => lived([[0, ...news]]).all[0]!;

  test('a node, a guest or a kind, each for itself and together', () => {
    expect(expectedReason(of(node()), [{ ...silence, node: 'ovh2' }])).toBe('silenced: node ovh2, “new RAM”');
    expect(expectedReason(of(node()), [{ ...silence, node: 'ovh3' }])).toBeUndefined();
    expect(expectedReason(of(backup(103)), [{ ...silence, vmid: 103, kind: 'backup-failed' }])).toBeDefined();
    expect(expectedReason(of(backup(103)), [{ ...silence, vmid: 103, kind: 'backup-too-old' }])).toBeUndefined();
  });

  test('a storage that may be away, but not the backups that fail for it', () => {
    const away = (incident: string) =>
      of({
        ...backup(0),
        kind: 'storage-offline',
        incident,
        facts: { storage: incident.split('/').at(-1) },
        guests: [],
      });
    const nas = [{ ...silence, storage: 'nas' }];
    expect(expectedReason(away('storage/nas'), nas)).toBe('silenced: storage nas, “new RAM”');
    expect(expectedReason(away('storage/ovh1/nas'), nas)).toBeDefined();
    expect(expectedReason(away('storage/nas2'), nas)).toBeUndefined();
    expect(expectedReason(of(backup(103, { facts: { storage: 'nas' } })), nas)).toBeUndefined();
  });

  test('a group is silent only when all of it is', () => {
    const both = of(backup(103), backup(117));
    expect(expectedReason(both, [{ ...silence, vmid: 103 }])).toBeUndefined();
    expect(
      expectedReason(both, [
        { ...silence, vmid: 103 },
        { ...silence, vmid: 117 },
      ]),
    ).toBeDefined();
    const run = backup(0, {
      guests: [
        { vmid: 103, result: 'failed' },
        { vmid: 117, result: 'ok' },
      ],
    });
    expect(expectedReason(of(run), [{ ...silence, vmid: 103 }])).toBeDefined();
  });
});
