import { toMs } from '../../src/core/basics/time-units.ts';
import type { DemoPanel } from '../../src/core/chat/chat.ts';
import type { PageLog } from './conversation.ts';
import { toShortLine, WEB_CARD_LIMITS } from './render.ts';

export interface PanelView {
  readonly title: string;
  readonly switches: Awaited<ReturnType<DemoPanel['switches']>>;
}

/** This keeps the panel's switches current on every page. They are polled, because somebody else may flip them. */
export interface PanelPoller {
  read(): Promise<PanelView>;
  flip(id: string, on: boolean): Promise<void>;
  stop(): void;
}

const POLL_MS = toMs(1);

export function pollPanel(
  panel: DemoPanel,
  onChange: (view: PanelView) => void,
  hasListeners: () => boolean,
  log: PageLog,
): PanelPoller {
  let lastSentJson = '';
  const read = async (): Promise<PanelView> => ({
    title: toShortLine(panel.title, WEB_CARD_LIMITS.label),
    switches: (await panel.switches()).map(({ id, label, on, hint, group }) => ({
      id,
      label: toShortLine(label, WEB_CARD_LIMITS.label),
      on,
      hint: toShortLine(hint, WEB_CARD_LIMITS.title),
      group: group === undefined ? undefined : toShortLine(group, WEB_CARD_LIMITS.label),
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
