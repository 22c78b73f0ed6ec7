using Synod.Paxos;
using Synod.Paxos.Drivers;
using Synod.Simulation.Disk;
using Synod.Simulation.Time;
using Synod.Storage.Durable;
using Synod.Storage.Identity;

namespace Synod.Simulation.Library;

/// <summary>One machine of a <see cref="DriverWorld"/>, and the program on it.</summary>
internal sealed class DriverHost : ITransport
{
    private readonly DriverWorld _world;
    private readonly SimulatedMedium _medium;
    private readonly Queue<byte[]> _inbox = new();
    private Driver? _driver;
    private ListMachine? _machine;
    private Instant _startedAt;
    private Instant _frozenUntil;
    private Instant _turnAt = Instant.Never;
    private int _writesUntilFault = -1;

    public DriverHost(DriverWorld world, NodeId self)
    {
        _world = world;
        Self = self;
        _medium = new SimulatedMedium(world.Chance.Next);
        Store = new JudgedStore(world, self);
        Driver.Format(Store.Over(new RecordFile(_medium.Open())), "simulated", self, world.Cluster);
        _medium.SyncsAreLies = world.Bug == DriverBug.LostSyncs;
        _medium.WriteFaultOf = _ => _writesUntilFault-- == 0 ? (DiskFault)world.Chance.Between(1, 4) : DiskFault.None;
    }

    public NodeId Self { get; }

    public JudgedStore Store { get; }

    /// <summary>The requests to the present process that have no outcome yet.</summary>
    public int OpenRequests { get; private set; }

    public int FailedWrites { get; private set; }

    public int InstalledSnapshots { get; private set; }

    private Scheduler Scheduler => _world.Scheduler;

    public void Start()
    {
        Scheduler.Say($"{Self} starts");
        _startedAt = Scheduler.Now;
        _machine = new ListMachine(_world.Lists, _world.PaddingBytes);
        var options = _world.Options with { Report = Report };
        Guard(() =>
        {
            var store = Store.Over(new RecordFile(_medium.Open()));
            _driver = _world.IsRegister
                ? new ReplicatedRegister(store, this, options)
                : new ReplicatedLog(store, this, _machine, options);
            TurnAfter(TimeSpan.Zero);
        });
    }

    public void Crash(TimeSpan downtime)
    {
        if (_driver is not null)
        {
            Stop(downtime);
        }
    }

    public void Freeze(TimeSpan time) => _frozenUntil = Scheduler.Now + time;

    public void FailSomeWrite() => _writesUntilFault = _world.Chance.Below(6);

    public void HealDisk() => _writesUntilFault = -1;

    public void Arrive(byte[] frame)
    {
        if (_driver is not null)
        {
            _inbox.Enqueue(frame);
            TurnAfter(TimeSpan.FromMilliseconds(_world.Chance.Below(3)));
        }
    }

    public void Request(bool isRead)
    {
        if (_driver is not null)
        {
            Submit(_world.Lists.Begin(isRead));
        }
    }

    void ITransport.Send(NodeId receiver, byte[] frame) => _world.Send(Self, receiver, frame);

    byte[]? ITransport.Receive() => _inbox.TryDequeue(out var frame) ? frame : null;

    private void Submit(ListRequest request)
    {
        OpenRequests++;
        void Ended(Outcome outcome) => End(request, outcome);
        switch (_driver)
        {
            case ReplicatedLog when request.IsRead && _world.Bug == DriverBug.LocalRead:
                Ended(new Outcome(OutcomeKind.Done, _machine!.List, reason: null));
                break;
            case ReplicatedLog log when request.IsRead:
                log.Read(() => _machine!.List, Ended);
                break;
            case ReplicatedLog log:
                log.Propose(request.Entry, Ended);
                break;
            case ReplicatedRegister register when request.IsRead:
                register.Read(Ended);
                break;
            case ReplicatedRegister register:
                register.Change(list => ListMachine.Extend(list, request.Entry), Ended);
                break;
        }
    }

    private void End(ListRequest request, Outcome outcome)
    {
        OpenRequests--;
        Scheduler.Note(TraceKind.Ended, Self.Number, (ulong)outcome.Kind);
        Scheduler.Say($"{Self}: request {request.Number} is {outcome.Kind}. {outcome.Reason}");
        if (_world.Bug == DriverBug.RepeatsUnknown && outcome.Kind == OutcomeKind.Unknown)
        {
            Scheduler.After(TimeSpan.Zero, () => Submit(request));
            return;
        }
        _world.Lists.End(request, outcome);
    }

    private void Report(string line)
    {
        Scheduler.Say($"{Self}: {line}");
        InstalledSnapshots += line.StartsWith("A snapshot", StringComparison.Ordinal) ? 1 : 0;
    }

    private void TurnAfter(TimeSpan wait)
    {
        var due = Scheduler.Now + wait > _frozenUntil ? Scheduler.Now + wait : _frozenUntil;
        if (due >= _turnAt)
        {
            return;
        }
        _turnAt = due;
        Scheduler.At(due, () =>
        {
            if (_turnAt == due && _driver is { } driver)
            {
                _turnAt = Instant.Never;
                Guard(() => TurnAfter(driver.Turn(Scheduler.Now - _startedAt)));
            }
        });
    }

    private void Guard(Action work)
    {
        try
        {
            work();
        }
        catch (DirectoryRefusedException e) when (!e.IsDamage)
        {
            FailedWrites++;
            if (OpenRequests > 0)
            {
                _world.Verdicts.Add("outcomes", $"{Self} has stopped without ending {OpenRequests} requests");
            }
            Stop(TimeSpan.FromMilliseconds(_world.Chance.Below(200)));
        }
        catch (Exception e) when (e is DirectoryRefusedException or FormatException or InvalidOperationException)
        {
            _world.Verdicts.Add("store", $"{Self} finds damage that no fault has caused: {e.Message}");
            _driver = null;
        }
    }

    private void Stop(TimeSpan downtime)
    {
        var losesPower = _world.Chance.OneIn(2);
        Scheduler.Say(losesPower ? $"{Self} loses power" : $"{Self} is killed");
        (losesPower ? (Action)_medium.LosePower : _medium.KillProcess)();
        _driver = null;
        _turnAt = Instant.Never;
        _inbox.Clear();
        OpenRequests = 0;
        Scheduler.After(downtime, Start);
    }
}
