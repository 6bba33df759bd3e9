import { Failed, failure } from '../core/failure.ts';
import type { Plan } from '../core/plans/plan.ts';
import { titleInSentence } from '../core/plans/plan-title.ts';
import { asCode, cardText } from '../core/text/card-text.ts';

/** Another open request holds a name that this plan reserves. */
export class ReservationLost extends Failed {
  /** The command may have chosen that name itself, and then chooses another one when it plans again. */
  readonly mayPlanAgain: boolean;

  constructor(plan: Plan, { slot, by }: { readonly slot: string; readonly by: string }) {
    const [kind = 'it', , value = '', account = ''] = slot.split('/');
    const cancel = cardText`cancel that request: ${asCode(`{root}run cancel id:${by}`)}`;
    let why = `${kind} ${value} belongs to request ${by}, which has not ended yet`;
    let next = cardText`wait until it has ended, or ${cancel}`;
    if (kind === 'grant')
      why = `Request ${by} is about the access of ${account} to ${value} too, and has not ended yet`;
    if (['vmid', 'address', 'hostname', 'site'].includes(kind)) next = cardText`choose another one, or ${cancel}`;
    super(failure('conflict', { what: `Not planned: ${titleInSentence(plan)}`, why, next }));
    this.mayPlanAgain = kind === 'vmid' || kind === 'address';
  }
}

/** Of several requests at once, one wins each round. */
const MOST_ROUNDS = 4;

/** Requests that are planned at the same moment choose the same vmid and address. Those that come second plan again. */
export async function againIfReservationLost<T>(planAndSubmit: () => Promise<T>): Promise<T> {
  for (let round = 1; ; round += 1) {
    try {
      return await planAndSubmit();
    } catch (error) {
      if (!(error instanceof ReservationLost) || !error.mayPlanAgain || round === MOST_ROUNDS) throw error;
    }
  }
}
