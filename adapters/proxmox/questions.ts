import type { z } from 'zod';
import type { Clock } from '../../src/core/clock.ts';
import type { Node } from '../../src/core/cluster.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import { nodeNamed } from '../../src/core/node-named.ts';
import type { Asker } from './client.ts';
import { type Read, reads } from './endpoints.ts';
import { nothingVisible } from './errors.ts';
import { nodesFrom } from './guests.ts';
import { heldOf, holds } from './missing-privileges.ts';
import * as schema from './schema.ts';

/** One look at a cluster: each question is asked at most once; a failed one may be asked again. */
export class Questions {
  readonly name: string;
  protected readonly client: Asker;
  protected readonly clock: Clock;
  readonly #asked = new Map<string, Promise<unknown>>();

  constructor(client: Asker, clock: Clock) {
    this.name = client.name;
    this.client = client;
    this.clock = clock;
  }

  nodes(): Promise<readonly Node[]> {
    return this.once('nodes', async () => nodesFrom(await this.resources()));
  }

  protected resources(): Promise<readonly schema.ResourceRow[]> {
    return this.get(reads.resources(), schema.Resources);
  }

  /** As Proxmox spells it; anything else in a path gives a 596 or a failed name lookup. */
  protected async named(name: string): Promise<Node> {
    const nodes = await this.nodes();
    const node = nodeNamed(nodes, name);
    if (node) return node;
    return fail('not-found', {
      what: `there is no node ${JSON.stringify(name.slice(0, 80))}`,
      why: `the nodes of ${this.name} are ${nodes.map((one) => one.name).join(', ')}`,
      next: 'name one of these: {root}node list',
    });
  }

  /** An empty list with 200 is how Proxmox says that a token may not read it; asked only when one is empty. */
  protected async mustSee(
    read: Read,
    privileges: readonly string[],
    paths: readonly string[],
    anywhere = true,
  ): Promise<void> {
    const rights = await this.get(reads.permissions(), schema.Permissions);
    if (privileges.some((privilege) => paths.some((path) => holds(rights, privilege, path, anywhere)))) return;
    throw new Failed(nothingVisible({ ...this.client.attempt(read), held: heldOf(rights) }, paths[0]!, privileges[0]!));
  }

  /** A storage that we may not look into holds nothing for us. */
  protected async ifAllowed<S extends z.ZodType>(read: Read, type: S): Promise<z.output<S> | []> {
    try {
      return await this.get(read, type);
    } catch (error) {
      if (error instanceof Failed && error.failure.kind === 'no-privilege') return [];
      throw error;
    }
  }

  protected get<S extends z.ZodType>(read: Read, type: S): Promise<z.output<S>> {
    return this.once(`${read.path}?${JSON.stringify(read.query)}`, async () =>
      schema.readInSlices(type, (await this.client.get(read)).data, this.client.attempt(read)),
    );
  }

  protected once<T>(key: string, question: () => Promise<T>): Promise<T> {
    const known = this.#asked.get(key);
    if (known) return known as Promise<T>;
    const asked = question();
    this.#asked.set(key, asked);
    asked.catch(() => this.#asked.delete(key));
    return asked;
  }
}
