import { SimulatedNodeProgram } from './node-program/index.ts';
import { simulateScript } from './node-program/script.ts';
import type { Simulation } from './simulation.ts';
import { newSshKey, type SeenSshCall, type SshAddress, SshListener, simulatedKeyFingerprint } from './ssh-server.ts';

export interface SimulatedSshOptions {
  /** The checksum (hex) that `hello` reports on every node. Only the caller knows the real program's. */
  readonly programSha256: string;
  /** Decides how a post-install script ends; by default {@link simulateScript} does. */
  readonly script?: SimulatedNodeProgram['script'];
}

/** The account that may log in on every node. */
export const sshUser = 'bascule';

/** SSH to all nodes of a world: one key, one listener each, the stand-in of bascule-node behind it. */
export class SshNodes {
  /** Private key as text. */
  readonly key: string;
  /** Every request that came in, oldest first. */
  readonly calls: SeenSshCall[] = [];
  readonly #listeners: Map<string, SshListener>;

  constructor(sim: Simulation, host: string, options: SimulatedSshOptions) {
    const key = newSshKey();
    this.key = key.private;
    const { world, tasks, effects, faults, disks } = sim;
    const common = {
      world,
      tasks,
      effects,
      faults,
      disks,
      sha256: options.programSha256,
      keyFingerprint: simulatedKeyFingerprint(key.public),
    };
    const script = options.script ?? simulateScript;
    this.#listeners = new Map(
      [...world.nodes.keys()].map((node) => {
        const program = new SimulatedNodeProgram({ ...common, node, script });
        const listener = new SshListener({
          program,
          faults,
          seen: this.calls,
          host,
          user: sshUser,
          authorized: key.public,
        });
        return [node, listener];
      }),
    );
  }

  /** Throws for a node that is not in the world. */
  of(node: string): SshListener {
    const listener = this.#listeners.get(node);
    if (!listener) throw new Error(`this world has no node ${node}`);
    return listener;
  }

  address(node: string): SshAddress {
    return this.of(node).address;
  }

  async listen(): Promise<void> {
    await Promise.all([...this.#listeners.values()].map((listener) => listener.listen()));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#listeners.values()].map((listener) => listener.close()));
  }
}
