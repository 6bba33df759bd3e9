import type { Resource } from '../src/core/policy.ts';
import type { Policy } from './read.ts';
import { attributesRead, mentioned } from './shape.ts';

/** Which guests no policy can tell apart. A drain of hundreds then costs as many questions as there are kinds of them. */
export class Likeness {
  readonly #read: ReadonlySet<string>;
  readonly #guests: ReadonlySet<string>;
  readonly #namesNodes: boolean;

  constructor(policies: readonly Policy[]) {
    const words = policies.map(({ json }) => mentioned(json));
    this.#read = new Set(policies.flatMap(({ json }) => attributesRead(json)));
    this.#guests = new Set(words.flatMap((one) => one.entities('Guest')));
    this.#namesNodes = words.some((one) => one.entities('Node').length > 0);
  }

  /** The resource without what no policy looks at. */
  of(resource: Resource): object {
    if (resource.type !== 'Guest') return resource;
    const { cluster, node, vmid } = resource;
    return {
      ...Object.fromEntries(Object.entries(resource).filter(([name]) => this.#read.has(name))),
      type: 'Guest',
      cluster,
      ...(this.#namesNodes ? { node } : {}),
      ...(this.#guests.has(`${cluster}/${vmid}`) ? { vmid } : {}),
    };
  }

  /** What is not known counts as the strictest, so it is asked both ways where that can matter. */
  ways(resource: Resource): readonly Resource[] {
    if (resource.type !== 'Guest' || resource.protected !== 'unknown') return [resource];
    return (this.#read.has('protected') ? [true, false] : [true]).map((is) => ({ ...resource, protected: is }));
  }
}
