import { describe, expect, test } from 'vitest';
import { CREATE, DESTROY, openCreation, REPLICATE, START, UNPROTECT } from '../creation.ts';

describe('stopping a run', () => {
  test('run cancel lets the step end, then takes everything back', async () => {
    const { world, approveCreate, nothingOfOursIsLeft, over, underWay } = await openCreation();
    world.tasks.hold();
    await approveCreate();
    const { id } = await underWay(0);
    await world.oscar.says(`run cancel id:${id}`);
    await world.oscar.reads('Stopping: create CT 100 fresh', 'ends first');
    world.tasks.release();
    expect(await over()).toMatchObject({ state: 'failed', left: [], note: 'stopped on request' });
    await world.settled();
    expect(world.writes()).toEqual([CREATE, UNPROTECT, DESTROY]);
    nothingOfOursIsLeft();
    await world.oscar.reads('Stopped, undone: create CT 100 fresh');
  });

  test('the button does the same', async () => {
    const { world, approveCreate, nothingOfOursIsLeft, over, underWay } = await openCreation();
    world.tasks.hold();
    await approveCreate();
    await underWay(0);
    await world.nina.clicks('Stop and undo');
    const card = await world.oscar.reads(
      'Stopping: create CT 100 fresh',
      'The step that runs now ends first, then what was done is undone.',
    );
    expect(card).not.toContain('[Stop and undo]');
    world.tasks.release();
    expect(await over()).toMatchObject({ state: 'failed', left: [] });
    nothingOfOursIsLeft();
  });

  test('a run without a way back offers none, and says so when it is stopped', async () => {
    const { world, over, underWay } = await openCreation();
    world.tasks.hold();
    await world.oscar.says('ct stop 120');
    await world.alice.clicks('Approve');
    await underWay(0);
    expect(await world.oscar.reads('0/1 Forcing CT 120 staging off')).not.toContain('[Stop');
    await world.oscar.says(`run cancel ${(await world.request()).id}`);
    await world.oscar.reads('Stopping: stop CT 120', 'then nothing more begins');
    world.tasks.release();
    expect(await over()).toMatchObject({ state: 'done' });
  });

  test('asked for while the last step runs, it is taken back all the same', async () => {
    const { world, approveCreate, arrived, holdAt, nothingOfOursIsLeft, over } = await openCreation();
    world.simulator.onRequest({ method: 'POST', path: '/cluster/replication' }, { kind: 'delay', ms: 10 });
    holdAt(REPLICATE);
    await approveCreate();
    await arrived(REPLICATE);
    await world.oscar.says(`run cancel id:${(await world.request()).id}`);
    await world.oscar.reads('Stopping:');
    world.tasks.release();
    expect(await over()).toMatchObject({ state: 'failed', left: [] });
    nothingOfOursIsLeft();
  });

  test('a run without a way back is not called failed because somebody asked to stop it', async () => {
    const { world, over } = await openCreation();
    await world.oscar.says('ct stop 120');
    world.tasks.hold();
    await world.alice.clicks('Approve');
    const { id } = await world.becomes('running');
    await world.slack.waitFor(() => world.writes().length > 0, 'the call');
    await world.oscar.says(`run cancel id:${id}`);
    await world.oscar.reads('Stopping:');
    world.tasks.release();
    expect(await over()).toMatchObject({ state: 'done', left: [] });
  });
});

describe('a restart in the middle', () => {
  test('for hours: what is under way is followed, nothing new is begun, and all of it is named', async () => {
    const { world, approveCreate, holdAt, over, underWay } = await openCreation();
    holdAt(CREATE);
    await approveCreate();
    await underWay(0);
    await world.restart(() => world.clock.passes(3 * 3_600_000));
    // An outage often ends in several starts.
    await world.restart();
    world.tasks.release();
    const { state, left } = await over();
    expect([state, world.writes()]).toEqual(['failed', [CREATE]]);
    expect(left).toEqual([
      'Creating CT 100 fresh on ovh1: done',
      expect.stringMatching(/^Not begun: Starting CT 100 fresh/),
    ]);
    await world.oscar.reads('The bot was away for 3 h', 'ask for it again if it is still wanted');
  });

  test('for hours, before a step that fails: what people may use by now is not taken back, and is named', async () => {
    const { world, approveCreate, holdAt, over, underWay } = await openCreation();
    world.simulator.onTask({ type: 'vzstart' }, { stage: 'starting', fail: 'no' });
    holdAt(START);
    await approveCreate();
    await underWay(1);
    await world.restart(() => world.clock.passes(3 * 3_600_000));
    world.tasks.release();
    const { state, left } = await over();
    expect([state, world.writes()]).toEqual(['failed', [CREATE, START]]);
    expect(left.join('\n')).toContain('not done, since the bot was away for 3 h');
  });
});
