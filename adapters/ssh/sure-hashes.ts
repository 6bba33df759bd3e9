import type { FileVersion, FileVersions } from '../../src/core/nodes.ts';

/**
 * A program from before 1.5.0 reads only the first of the versions that share a size and a time, and gives the others its
 * hash. That hash is sure only where the identity is the same too, so it is left out elsewhere.
 */
export async function withSureHashes(found: FileVersions, hashesEach: () => Promise<boolean>): Promise<FileVersions> {
  const firstWith = new Map<string, string>();
  const doubtful = new Set<FileVersion>();
  for (const version of found.versions) {
    if (version.sha256 === undefined) continue;
    const key = `${version.size} ${version.mtime} ${version.sha256}`;
    if (!firstWith.has(key)) firstWith.set(key, version.identity);
    if (firstWith.get(key) !== version.identity) doubtful.add(version);
  }
  if (doubtful.size === 0 || (await hashesEach())) return found;
  const withoutHash = ({ sha256: _, ...rest }: FileVersion): FileVersion => rest;
  return { ...found, versions: found.versions.map((each) => (doubtful.has(each) ? withoutHash(each) : each)) };
}
