import { toSeconds } from '../../../src/core/basics/time-units.ts';
import { nowInSeconds } from './clock.ts';
import type { Faults, TaskFault } from './faults.ts';
import type { ApiCaller, SimulatedTask } from './types.ts';
import type { World } from './world.ts';

/** What a task's work sees. Throwing ends the task with the error's message as its exit status. */
export interface TaskRun {
  readonly upid: string;
  log(line: string): void;
  /** Logs a warning, so that the task ends `WARNINGS: n`. */
  warn(line: string): void;
  /**
   * Lets `share` of a task's usual time pass. `stage` names the point, so that a test can kill the task there.
   * Rejects when the task is interrupted (clean up!); never comes back when it is killed.
   * Where a test has made the stage slow, `progress` is called at each percent, and may word a line.
   */
  pass(share: number, stage?: string, progress?: Progress): Promise<void>;
  wait(ms: number): Promise<void>;
  /** A killed task cleans nothing up, but another machine may do so when its connection breaks. */
  whenKilled(listener: () => void): void;
}

export type Progress = (percent: number, seconds: number) => string | undefined;

export type TaskWork = (run: TaskRun) => Promise<void>;

interface TaskControls {
  interrupt: (error: Error) => void;
  kill: () => void;
  onKilled?: () => void;
  fault: TaskFault | undefined;
}

const hex = (value: number, digits = 8) => value.toString(16).toUpperCase().padStart(digits, '0');
const rootCaller: ApiCaller = { full: 'root@pam', user: 'root@pam' };

/** Tasks of all nodes; each node keeps its own list, newest first. */
export class SimulatedTasks {
  readonly #world: World;
  readonly #faults: Faults;
  readonly usualMs: number;
  readonly #byNode = new Map<string, SimulatedTask[]>();
  readonly #running = new Map<string, TaskControls>();
  #pid = 1200;

  constructor(world: World, faults: Faults, ms: number) {
    this.#world = world;
    this.#faults = faults;
    this.usualMs = ms;
    world.onPowerLoss.push((node) => {
      for (const task of this.of(node.name)) if (task.status === 'running') this.kill(task.upid);
    });
  }

  of(node: string): SimulatedTask[] {
    return this.#byNode.get(node) ?? [];
  }

  find(upid: string): SimulatedTask | undefined {
    return [...this.#byNode.values()].flat().find((task) => task.upid === upid);
  }

  nextPid(): number {
    this.#pid += 1 + (this.#pid % 7);
    return this.#pid;
  }

  /** Starts the work and returns its UPID at once. Without a caller it is root@pam's, as HA's and the scheduler's are. */
  start(
    spec: { node: string; type: string; id: string; caller?: ApiCaller },
    work: TaskWork,
    ended?: () => void,
  ): string {
    const caller = spec.caller ?? rootCaller;
    const node = this.#world.node(spec.node);
    const pid = this.nextPid();
    const starttime = nowInSeconds(this.#world.clock);
    const pstart = Math.max(1, Math.floor((this.#world.clock.now() - node.bootedAt) / 10));
    const upid = `UPID:${spec.node}:${hex(pid)}:${hex(pstart)}:${hex(starttime)}:${spec.type}:${spec.id}:${caller.full}:`;
    const task: SimulatedTask = {
      upid,
      node: spec.node,
      pid,
      pstart,
      starttime,
      type: spec.type,
      id: spec.id,
      user: caller.user,
      tokenid: caller.tokenid,
      log: [],
      status: 'running',
    };
    const fault = this.#faults.takeTask(task);
    if (fault?.neverBegins) {
      this.#faults.whenTasksAreMended(() => this.start(spec, work, ended));
      return upid;
    }
    this.#byNode.set(spec.node, [task, ...this.of(spec.node)]);
    void this.#runToEnd(task, work, fault).then(ended);
    return upid;
  }

  async #runToEnd(task: SimulatedTask, work: TaskWork, fault: TaskFault | undefined): Promise<void> {
    let warnings = 0;
    const controls: TaskControls = { interrupt: () => {}, kill: () => {}, fault };
    this.#running.set(task.upid, controls);
    // A task that is mended before its stage, as a backup that waits for another, must not hang afterwards.
    if (fault?.hang) this.#faults.whenTasksAreMended(() => (controls.fault = undefined));
    const run: TaskRun = {
      upid: task.upid,
      log: (line) => task.log.push(line),
      warn: (line) => {
        warnings++;
        task.log.push(...`WARN: ${line.replace(/^WARN: /, '')}`.split('\n'));
      },
      pass: (share, stage, progress) => this.#pass(task, controls, share, stage, progress),
      wait: (ms) => this.#sleep(task, controls, ms),
      whenKilled: (listener) => {
        controls.onKilled = listener;
      },
    };
    controls.kill = () => this.#end(task, 'unexpected status');
    const delayMs = fault?.delayMs;
    try {
      if (delayMs !== undefined) await this.#sleep(task, controls, delayMs);
      if (controls.fault?.hang && !controls.fault.stage) await this.#hang(task, controls);
      if (fault?.fail !== undefined && !fault.stage) throw new Error(fault.fail);
      await work(run);
      for (const line of fault?.warnings ?? []) run.warn(line);
      this.#end(task, warnings > 0 ? `WARNINGS: ${warnings}` : 'OK');
    } catch (error) {
      this.#end(task, error instanceof Error ? error.message : String(error));
    }
  }

  #pass(
    task: SimulatedTask,
    controls: TaskControls,
    share: number,
    stage: string | undefined,
    progress: Progress | undefined,
  ): Promise<void> {
    const { fault } = controls;
    const isFaultStage = fault && (fault.stage === undefined || fault.stage === stage);
    if (isFaultStage && fault.kill) {
      this.kill(task.upid);
      return new Promise(() => {});
    }
    if (isFaultStage && fault.fail !== undefined) return Promise.reject(new Error(fault.fail));
    if (isFaultStage && fault.hang) return this.#hang(task, controls);
    if (isFaultStage && fault.slowMs !== undefined) return this.#crawl(task, controls, fault.slowMs, progress);
    return this.#sleep(task, controls, share * this.usualMs);
  }

  #hang(task: SimulatedTask, controls: TaskControls): Promise<void> {
    // The work may pass the same stage again, as for the next guest of a backup.
    controls.fault = undefined;
    return new Promise((resolve, reject) => {
      controls.interrupt = reject;
      this.#faults.whenTasksAreMended(() => {
        if (task.status === 'running') resolve();
      });
    });
  }

  async #crawl(task: SimulatedTask, controls: TaskControls, ms: number, progress?: Progress): Promise<void> {
    const { clock } = this.#world;
    const begunAt = clock.now();
    for (let percent = 1; percent <= 100; percent++) {
      const elapsedMs = (ms * percent) / 100;
      // After a jump of the clock, the log catches up at once.
      const leftMs = begunAt + elapsedMs - clock.now();
      if (leftMs > 0) await this.#sleep(task, controls, leftMs);
      const line = progress?.(percent, Math.round(toSeconds(elapsedMs)));
      if (line !== undefined) task.log.push(line);
    }
  }

  #sleep(task: SimulatedTask, controls: TaskControls, ms: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const cancel = this.#world.clock.after(ms, () => {
        if (task.status === 'running') resolve();
      });
      controls.interrupt = (error) => {
        cancel();
        reject(error);
      };
      controls.kill = () => {
        cancel();
        this.#end(task, 'unexpected status');
      };
    });
  }

  #end(task: SimulatedTask, exitstatus: string): void {
    if (task.status === 'stopped') return;
    task.status = 'stopped';
    task.endtime = nowInSeconds(this.#world.clock);
    task.exitstatus = exitstatus;
    this.#running.delete(task.upid);
    if (exitstatus === 'unexpected status') return;
    const succeeded = exitstatus === 'OK' || exitstatus.startsWith('WARNINGS: ');
    if (succeeded) task.log.push(`TASK ${exitstatus}`);
    else task.log.push(`TASK ERROR: ${exitstatus}`);
  }

  /** Acts like SIGKILL: nothing is cleaned up, and the status is `unexpected status`. */
  kill(upid: string): void {
    const controls = this.#running.get(upid);
    controls?.kill();
    controls?.onKilled?.();
  }

  /** Acts like DELETE /nodes/N/tasks/UPID: the work gets an error and cleans up. */
  interrupt(upid: string): void {
    this.#running.get(upid)?.interrupt(new Error('received interrupt'));
  }

  /** Stops every timer; for the end of a test. */
  stop(): void {
    for (const upid of [...this.#running.keys()]) this.kill(upid);
  }
}
