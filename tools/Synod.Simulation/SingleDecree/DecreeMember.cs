using Synod.Contracts;
using Synod.Paxos;
using Synod.Paxos.Essential;
using Synod.Paxos.Practical;
using Synod.Simulation.Disk;
using Synod.Simulation.Worlds;
using Synod.Storage.Durable;
using Synod.Storage.Format;
using Synod.Storage.Identity;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;

namespace Synod.Simulation.SingleDecree;

/// <summary>Drives a <see cref="Member"/> as an application does: a message leaves when its state is saved.</summary>
internal sealed class DecreeMember(DecreeWorld world, NodeId id, bool usesJournal)
{
    /// <summary>A write to the journal has one state, perhaps after the opening of a segment.</summary>
    private const int WriteBytesMax = 2 * SimulatedMedium.SectorBytes;

    private static readonly TimeSpan TurnEvery = TimeSpan.FromMilliseconds(2);

    /// <summary>Each returns its message if a saved state covers it; otherwise null.</summary>
    private readonly List<Func<MemberState, object?>> _waiting = [];

    private Member? _member;
    private MemberState _saved;
    private bool _isDamaged;
    private bool _hasSaved;
    private int _lives;

    private interface IStore
    {
        ReadOnlyMemory<byte>? State { get; }

        string? Fault { get; }

        void BeginSave(byte[] state);

        /// <returns>Whether no save is in progress.</returns>
        bool Turn(Instant now);
    }

    public SimulatedMedium Medium { get; } = new(world.Chance.Next);

    public DiskFault NextFault { get; set; }

    public bool HasLearned => _member?.Chosen is not null;

    /// <summary>How often a failed write has stopped the member.</summary>
    public int Stops { get; private set; }

    public int RefusedStarts { get; private set; }

    public void Campaign()
    {
        _member?.Propose(Value.FromText($"value of {id} in life {_lives}"));
        Hold(_member?.Prepare());
    }

    /// <summary>Changes one file. The member may then refuse to start, but must not forget a promise.</summary>
    public void Damage()
    {
        if (_hasSaved)
        {
            Medium.LosePower();
            var file = world.Chance.Pick(Medium.Names);
            var offset = world.Chance.Below(Math.Min(Medium.Snapshot(file).Length, 600));
            if (!CouldBeTornByCrash(file, offset))
            {
                world.Scheduler.Say($"{id} has damage at byte {offset} of {file}");
                _isDamaged = true;
                Medium.Rot(file, offset, bits: 0x10);
            }
            Restart(losesPower: true);
        }
    }

    public void Restart(bool losesPower)
    {
        world.Scheduler.Say(losesPower ? $"{id} starts after a power failure" : $"{id} starts");
        (losesPower ? (Action)Medium.LosePower : Medium.KillProcess)();
        (_member, _lives) = (null, _lives + 1);
        _waiting.Clear();
        var disk = Medium.Open();
        IStore store;
        try
        {
            store = usesJournal ? new InJournal(disk, _hasSaved) : new InFiles(new AlternatingStore(disk, "member"));
        }
        catch (Exception e) when (e is DirectoryRefusedException or JournalRefusedException)
        {
            RefusedStarts++;
            if (!_isDamaged)
            {
                world.Verdicts.Add("soundness", $"{id} does not start: {e.Message}");
            }
            return;
        }
        var reader = new StateReader(store.State.GetValueOrDefault());
        var found = store.State is null ? default : MemberState.Read(ref reader);
        if (!found.Covers(_saved))
        {
            world.Verdicts.Add("promises", $"{id} has saved {_saved}, and finds {found}");
        }
        (_member, _saved) = (new Member(id, 1, world.Cluster, found), found);
        disk.CompletesByHand = true;
        disk.FaultOf = _ => TakeFault();
        Turn(_lives, store, disk, saving: null);
    }

    public void Receive(object message)
    {
        if (world.Scheduler.IsRead && _member is not null)
        {
            world.Scheduler.Say($"{id} gets {message}");
        }
        switch (_member, message)
        {
            case ({ } member, Prepare prepare):
                Take(member.Step(prepare));
                break;
            case ({ } member, Accept accept):
                Take(member.Step(accept));
                break;
            case ({ } member, Promise promise) when member.Step(promise) is { } accept:
                world.Broadcast(accept);
                break;
            case ({ } member, Nack nack):
                member.Step(nack);
                break;
            case ({ } member, Accepted accepted) when member.Step(accepted) is { } chosen:
                world.Learn(chosen);
                break;
        }
    }

    /// <summary>
    /// Damage to the last write before a crash gives the same bytes as an interrupted write, so no journal can refuse
    /// it. That write is among the last sectors of a segment, before at most one interrupted write.
    /// </summary>
    private bool CouldBeTornByCrash(string file, int offset)
    {
        var end = Array.FindLastIndex(Medium.Snapshot(file), static each => each != 0);
        return SegmentName.TryParse(file, out _) && offset > end - (2 * WriteBytesMax) && !EndsAtMark();

        bool EndsAtMark() =>
            !_isDamaged && new InJournal(Medium.Clone().Open(), mustExist: true).EndedAtMark;
    }

    private DiskFault TakeFault()
    {
        (var fault, NextFault) = (NextFault, DiskFault.None);
        return fault;
    }

    private void Take<T>(Answer<MemberState, T> answer)
        where T : struct
    {
        Hold(answer.Reply);
        if (answer.Nack is { } nack)
        {
            world.Broadcast(nack);
        }
    }

    private void Hold<T>(AfterWrite<MemberState, T>? message)
        where T : struct
    {
        if (message is { } held)
        {
            _waiting.Add(saved => held.TryRelease(saved, out var released) ? released : null);
        }
    }

    private void Turn(int life, IStore store, SimulatedDisk disk, MemberState? saving)
    {
        if (life != _lives)
        {
            return;
        }
        disk.CompleteOne();
        var isIdle = store.Turn(world.Scheduler.Now);
        if (store.Fault is not null)
        {
            _member = null;
            Stops++;
            world.Scheduler.Say($"{id} stops: {store.Fault}");
            return;
        }
        if (isIdle)
        {
            (_saved, _hasSaved, saving) = (saving ?? _saved, _hasSaved || saving is not null, null);
            _waiting.Select(release => release(_saved)).OfType<object>().ToList().ForEach(world.Broadcast);
            _waiting.RemoveAll(release => release(_saved) is not null);
            if (!_saved.Covers(_member!.State))
            {
                var writer = new StateWriter();
                (saving = _member.State).Value.Write(writer);
                store.BeginSave(writer.Written.ToArray());
            }
        }
        world.Scheduler.After(TurnEvery, () => Turn(life, store, disk, saving));
    }

    private sealed class InFiles(AlternatingStore store) : IStore
    {
        public ReadOnlyMemory<byte>? State => store.State;

        public string? Fault => store.Fault;

        public void BeginSave(byte[] state) => store.BeginSave(state);

        public bool Turn(Instant now) => store.Turn();
    }

    private sealed class InJournal : IStore
    {
        private readonly JournaledState _state = new(group: 0, stream: 1, configuration: 1);
        private readonly JournalMailboxes _mailboxes;
        private readonly Journal _journal;
        private ulong _last;
        private ulong _persisted;

        public InJournal(SimulatedDisk disk, bool mustExist)
        {
            var options = RandomWorld.TinyJournal() with { MustExist = mustExist };
            _mailboxes = new(options, static () => { }, new Mailbox<JournalEvent>(16, static () => { }));
            _journal = Journal.Open(disk, options, _state, _mailboxes, () => disk.CompleteOne());
            _last = _persisted = _journal.Report.LastNumber;
        }

        public ReadOnlyMemory<byte>? State => _state.State;

        public string? Fault => _journal.Fault;

        public bool EndedAtMark => _journal.Report.Decision == RecoveryDecision.Resume;

        public void BeginSave(byte[] state)
        {
            var batch = _mailboxes.Rent();
            _state.Save(batch, ++_last, state);
            Check.That(_mailboxes.Batches.TryPost(batch));
        }

        public bool Turn(Instant now)
        {
            _journal.Turn(now);
            while (_mailboxes.Events.TryTake(out var e))
            {
                _persisted = e.Kind == JournalEventKind.Persisted ? e.UpTo : _persisted;
            }
            return _persisted == _last;
        }
    }
}
