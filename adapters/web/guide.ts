import { toMs } from '../../src/core/basics/time-units.ts';
import type { PageLog } from './conversation.ts';

/** One thing a newcomer may try. */
export interface GuideStep {
  /** The heading of the part that begins with this step. */
  readonly part?: string;
  readonly title: string;
  readonly about: string;
  /** The visitor becomes this person when the step is chosen. */
  readonly person?: string;
  /** This line is sent when the step is chosen. */
  readonly send?: string;
  /** The newest button whose label begins with this is pressed. */
  readonly press?: string;
  /** Finds the id of the step's own request. With it, only a button of that request is pressed. */
  readonly findRequest?: () => Promise<string | undefined>;
  /** This switch of the panel is flipped when the step is chosen. */
  readonly flip?: { readonly id: string; readonly on: boolean };
  /** Says whether the step has really happened. A switch that is turned on again counts only after it was off. */
  happened(): boolean | Promise<boolean>;
}

export interface Guide {
  readonly steps: readonly GuideStep[];
  /** The command to type in a terminal after the guide. */
  readonly afterwards?: string;
  /** The other sites that the demo can show, and the command that starts each. */
  readonly sites?: readonly { readonly about: string; readonly command: string }[];
}

export type StepView = Omit<GuideStep, 'happened' | 'findRequest'> & {
  readonly done: boolean;
  /** A later step of its part is done, so the guide does not wait for this one. */
  readonly skipped?: true;
  /** The id of its own request. It is null while there is none. */
  readonly request?: string | null;
};

export interface GuideView extends Omit<Guide, 'steps'> {
  readonly steps: readonly StepView[];
}

/** This tracks the progress through the guide. A step that was done stays done, even if it is undone later. */
export interface GuideProgress {
  read(): GuideView;
  /** Checks the steps now, and never throws. They are also checked every second while somebody has the page open. */
  check(): Promise<void>;
  stop(): void;
}

const POLL_MS = toMs(1);

export function trackGuideProgress(
  { steps, ...notes }: Guide,
  onChange: (view: GuideView) => void,
  hasListeners: () => boolean,
  log: PageLog,
): GuideProgress {
  const done = new Set<GuideStep>();
  const requests = new Map<GuideStep, string | undefined>();
  const read = (): GuideView => ({
    steps: steps.map((step, index) => {
      const { happened: _, findRequest, ...view } = step;
      const isSkipped = !done.has(step) && restOfPart(steps, index).some((later) => done.has(later));
      return {
        ...view,
        done: done.has(step),
        ...(isSkipped && { skipped: true }),
        ...(findRequest && { request: requests.get(step) ?? null }),
      };
    }),
    ...notes,
  });
  const check = async () => {
    const doneBefore = done.size;
    try {
      for (const step of steps) {
        if (step.findRequest) requests.set(step, await step.findRequest());
        const isReachable = !step.flip?.on || [...done].some(({ flip }) => flip?.id === step.flip?.id);
        if (isReachable && !done.has(step) && (await step.happened())) done.add(step);
      }
    } catch (error) {
      log.warn({ err: error }, 'the guide could not be checked');
    }
    if (done.size > doneBefore) onChange(read());
  };
  const timer = setInterval(() => hasListeners() && void check(), POLL_MS).unref();
  return { read, check, stop: () => clearInterval(timer) };
}

function restOfPart(steps: readonly GuideStep[], index: number): readonly GuideStep[] {
  const later = steps.slice(index + 1);
  const nextPart = later.findIndex(({ part }) => part !== undefined);
  return nextPart < 0 ? later : later.slice(0, nextPart);
}
