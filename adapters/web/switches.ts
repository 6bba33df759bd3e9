import type { Panel } from '../../src/core/chat.ts';
import { toMs } from '../../src/core/time-units.ts';
import type { Log } from './conversation.ts';
import { LIMITS, short } from './render.ts';

export interface PanelView {
  readonly title: string;
  readonly switches: Awaited<ReturnType<Panel['switches']>>;
}

/** This keeps the panel's switches current on every page. They are polled, because somebody else may flip them. */
export interface PanelWatch {
  read(): Promise<PanelView>;
  flip(id: string, on: boolean): Promise<void>;
  stop(): void;
}

const POLL_MS = toMs(1);

export function watchPanel(
  panel: Panel,
  onChange: (view: PanelView) => void,
  hasListeners: () => boolean,
  log: Log,
): PanelWatch {
  let lastSentJson = '';
  const read = async (): Promise<PanelView> => ({
    title: short(panel.title, LIMITS.label),
    switches: (await panel.switches()).map(({ id, label, on, hint, group }) => ({
      id,
      label: short(label, LIMITS.label),
      on,
      hint: short(hint, LIMITS.title),
      group: group === undefined ? undefined : short(group, LIMITS.label),
    })),
  });
  const sendIfChanged = async () => {
    const view = await read();
    const json = JSON.stringify(view);
    if (json === lastSentJson) return;
    lastSentJson = json;
    onChange(view);
  };
  const timer = setInterval(() => {
    if (hasListeners())
      sendIfChanged().catch((error: unknown) => log.warn({ err: error }, 'the panel could not be read'));
  }, POLL_MS).unref();

  return {
    read,
    async flip(id, on) {
      await panel.flip(id, on);
      await sendIfChanged();
    },
    stop: () => clearInterval(timer),
  };
}
