import { chmodSync, mkdirSync, readFileSync, rmSync, type Stats, writeFileSync } from 'node:fs';
import { hostPath, lstatOf, resolveInVolume } from '../disks/tree.ts';
import { fault, visibleBytes } from './answer.ts';
import type { AgentCall } from './call.ts';
import { guestLabelOf, mustRun, runOrRecord } from './guest.ts';
import { assertVmFit, countAgentCommand } from './guest-agent.ts';

/** Programs in a running container see its files this way: links are followed, but never out of the container. */

/** Names the type of a file as stat(1) does. */
export function statTypeName(stat: Stats): string {
  if (stat.isFile() && stat.size === 0) return 'regular empty file';
  if (stat.isFile()) return 'regular file';
  if (stat.isDirectory()) return 'directory';
  if (stat.isSymbolicLink()) return 'symbolic link';
  if (stat.isFIFO()) return 'fifo';
  if (stat.isSocket()) return 'socket';
  if (stat.isBlockDevice()) return 'block special file';
  return 'character special file';
}

export class RunningContainer {
  readonly vmid: number;
  /** `CT 103`, or `VM 200` for a verb that reaches VMs. */
  readonly label: string;
  readonly noun: 'container' | 'VM';
  readonly #call: AgentCall;
  #root: string | undefined;

  /** Ends the call unless the container runs on this node, and has this `mac` if one is named. */
  constructor(call: AgentCall, vmid: number, mac?: string) {
    this.vmid = vmid;
    this.#call = call;
    this.label = guestLabelOf(call, vmid);
    this.noun = call.vm ? 'VM' : 'container';
    if (call.vm) assertVmFit(call.vm, mac);
    else mustRun(call, vmid, mac);
  }

  /** This folder on this machine is the container's `/`. */
  get root(): string {
    if (this.#root !== undefined) return this.#root;
    const { disks, world } = this.#call.agent;
    const guest = world.guest(this.vmid);
    if (!guest) throw new Error(`there is no guest ${this.vmid}`);
    // The disk is opened for changes at once, since a call that reads accounts is about to change them.
    this.#root = disks.root(guest).change();
    return this.#root;
  }

  /**
   * Resolves the links of an absolute path, and returns it relative to the root. Returns undefined if it does not
   * exist.
   */
  #find(path: string, followsLastLink: boolean): string | undefined {
    return resolveInVolume(this.root, path, followsLastLink);
  }

  /** A final symbolic link is not followed. */
  stat(path: string): Stats | undefined {
    const relative = this.#find(path, false);
    if (relative === undefined) return undefined;
    return lstatOf(this.root, relative);
  }

  /** Follows all links of a path. */
  followLinks(path: string): { readonly stat: Stats; readonly relative: string } | undefined {
    const relative = this.#find(path, true);
    if (relative === undefined) return undefined;
    const stat = lstatOf(this.root, relative);
    return stat && { stat, relative };
  }

  /** Returns the bytes of a file, or undefined when there is none. */
  read(path: string): string | undefined {
    const found = this.followLinks(path);
    if (!found?.stat.isFile()) return undefined;
    return readFileSync(hostPath(this.root, found.relative), 'latin1');
  }

  /** Writes a file anew, or an old one in place. Its folder must be there. */
  write(path: string, bytes: string, mode = 0o644): void {
    const lastSlash = path.lastIndexOf('/');
    const folder = this.#find(path.slice(0, lastSlash), true);
    if (folder === undefined) throw new Error(`no folder for ${path}`);
    const fileOnHost = hostPath(this.root, `${folder}/${path.slice(lastSlash + 1)}`);
    writeFileSync(fileOnHost, Buffer.from(bytes, 'latin1'), { mode });
    chmodSync(fileOnHost, mode);
  }

  makeFolder(path: string, mode: number): void {
    mkdirSync(hostPath(this.root, path), { recursive: true, mode });
  }

  remove(path: string): void {
    const relative = this.#find(path, false);
    if (relative) rmSync(hostPath(this.root, relative), { recursive: true, force: true });
  }

  /** Runs a command in the container that changes something, which `work` simulates. */
  run(argv: readonly string[], stdin: string, work: () => void): void {
    runOrRecord(this.#call, `${this.label}:`, argv, stdin, work);
    const { vm, would } = this.#call;
    if (vm && !would) countAgentCommand(vm, argv[0] ?? '');
  }

  /** Ends the call as if a program in the container had failed. */
  failAsProgram(what: string, program: string, message: string, code: number): never {
    return fault(
      'refused',
      what,
      `${program} in ${this.label} said: ${message} (exit code ${code})`,
      `check it inside the ${this.noun}`,
    );
  }

  /** Reads a file, or ends the call with the error of cat. */
  mustRead(path: string, what: string): string {
    return (
      this.read(path) ??
      this.failAsProgram(what, 'cat', `cat: ${visibleBytes(path, 300)}: No such file or directory`, 1)
    );
  }
}

/** Stands for one of the real program's fixed scripts in a dry run. */
export const fixedScript = (name: string, ...args: string[]): string[] => ['sh', '-c', '…', `bascule-${name}`, ...args];
