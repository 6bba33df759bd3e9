import { expect, test } from 'vitest';
import { labelContents, thinOutVersions } from '../../../../handlers/file/versions/version.ts';

test('a node that tells of a hundred thousand versions holds nobody up', () => {
  const versions = Array.from({ length: 100_000 }, (_, n) => ({
    name: `s${n}`,
    source: 'snapshot' as const,
    node: 'ovh1',
    from: `s${n}`,
    kind: 'snapshot',
    taken: n,
    type: 'file',
    identity: `i${n >> 1}`,
    sha256: `h${(n + 1) >> 1}`,
  }));
  // Each is like the next by one of its two names, but two hashes are never one content.
  const marks = labelContents(versions);
  expect(new Set(marks).size).toBe(50_001);
  const alike = labelContents(versions.map((version) => ({ ...version, sha256: 'h' })));
  expect(thinOutVersions(alike, 24)).toMatchObject({ alike: 100_000 - 24 });
});
