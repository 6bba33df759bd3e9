import type { ClusterReader } from './cluster.ts';

/** Returns a reader that answers with these methods, and otherwise like the given one, which stays as it is. */
export function withOverrides(reader: ClusterReader, overrides: Partial<ClusterReader>): ClusterReader {
  // A reader has private fields, so its other methods must be called on the reader itself.
  return new Proxy(reader, {
    get(target, name: keyof ClusterReader) {
      const member = overrides[name] ?? target[name];
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}
