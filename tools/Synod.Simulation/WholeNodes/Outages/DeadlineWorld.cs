using System.Text;
using Synod.Engine.Lifecycle;
using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Expiry;
using Synod.Registers.Requests;
using Synod.Registers.Values;
using Synod.Simulation.Time;
using Synod.Simulation.WholeNodes.Clients;
using Synod.Simulation.WholeNodes.Life;
using Synod.Simulation.WholeNodes.Machines;
using Synod.Simulation.WholeNodes.Operators;

namespace Synod.Simulation.WholeNodes.Outages;

internal enum DeadlineBug
{
    None,

    /// <summary>Only running time counts for a key.</summary>
    StopsDoNotCount,

    /// <summary>A node takes the time of day from its own clock.</summary>
    OwnClockCounts,
}

/// <summary>
/// Keys and locks with a time to live meet stops of all nodes, restores, and wrong clocks on a minority. A client asks
/// each node from the moment of its start.
/// </summary>
internal sealed class DeadlineWorld
{
    private const int Rounds = 3;

    private static readonly int[] Sizes = [3, 1, 3, 5];

    /// <summary>The delays of reports make a date less exact.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    private readonly Chance _chance;
    private readonly OperatorTools _tools;
    private readonly List<Written> _written = [];
    private readonly DeadlineBug _bug;

    /// <summary>Whether the nodes still write as they do before the gate.</summary>
    private bool _isBeforeGate;

    /// <summary>Whether a majority of right clocks may be out of reach, so that a key may end late.</summary>
    private bool _lacksRightClocks;

    public DeadlineWorld(ulong seed, DeadlineBug bug = DeadlineBug.None)
    {
        _bug = bug;
        _chance = new Chance(seed ^ 0xDEAD);
        _isBeforeGate = seed % 3 == 0;
        var options = new NodeWorldOptions(seed, _chance.Fork()) { Founders = Sizes[seed % (ulong)Sizes.Length] };
        World = new NodeWorld(seed, options: options) { TuneRegisters = Tune };
        World.Stores.Add(StoreName.Registers);
        _tools = new OperatorTools(World, _chance.Fork());
        Outage = new Outage(World, _tools, _chance.Fork());
    }

    public NodeWorld World { get; }

    public Outage Outage { get; }

    public int EndedInOutage { get; private set; }

    public int LocksOutlasted { get; private set; }

    public int WrongClocks { get; private set; }

    private Instant Now => World.Scheduler.Now;

    public void Run() => World.Run(RunAsync);

    private RegisterEnvironment Tune(SimulatedProcess process, RegisterEnvironment given)
    {
        if (given.Dates is not { } dates || _bug == DeadlineBug.StopsDoNotCount)
        {
            return given with { Dates = null };
        }
        return given with
        {
            Dates = new ExpiryDates(Read, () => !_isBeforeGate && dates.AreAllowed) { AreDue = dates.AreDue },
        };

        TimeBounds? Read()
        {
            var own = process.Time.GetUtcNow().ToUnixTimeMilliseconds();
            return _bug == DeadlineBug.OwnClockCounts ? new TimeBounds(own, own + 1) : dates.Now;
        }
    }

    private async Task RunAsync()
    {
        await _tools.FoundAsync();
        _tools.Members.ToList().ForEach(member => World.Routines.Start(() => ReadAsync(member, _chance.Fork())));
        for (var round = 0; round < Rounds; round++)
        {
            await RunRoundAsync();
        }
    }

    private async Task RunRoundAsync()
    {
        var hasWrongClock = await SetClocksAsync();
        var absent = _tools.Members.Count > 1 && !hasWrongClock && _chance.OneIn(2)
            ? _chance.Pick(_tools.Members) : null;
        absent?.Stop(); // After the outage, it knows nothing of the new keys.
        await WriteAsync();
        if (_isBeforeGate)
        {
            _isBeforeGate = false;
            await World.Routines.DelayAsync(4000);
        }

        var backup = _chance.OneIn(3) ? await Outage.BackUpAsync() : null;
        await Outage.StopAsync();
        var stopped = Now;
        await World.Routines.DelayAsync(_chance.Between(1000, 40_000));
        EndedInOutage += _written.Count(each => !each.IsLock && each.Latest > stopped && each.Latest < Now);
        LocksOutlasted += _written.Count(each => each.IsLock && each.Latest > stopped && each.Latest < Now);

        // Only the nodes that start within their patience for further clocks see a majority of right ones.
        var isSlow = _chance.OneIn(2);
        _lacksRightClocks = hasWrongClock && isSlow;
        if (backup is null)
        {
            await Outage.RestartAsync(isSlow ? 6000 : 200);
        }
        else
        {
            await Outage.RestoreAsync(backup);
        }
        await World.Routines.DelayAsync(6000);
        _lacksRightClocks = false;
        await World.Routines.DelayAsync(2000);
    }

    /// <returns>Whether a minority has wrong clocks now.</returns>
    private async Task<bool> SetClocksAsync()
    {
        var wrong = _chance.OneIn(2) ? _tools.Shuffled()[..(_tools.Members.Count / 2)] : [];
        if (_tools.Members.FindAll(static member => member.ClockError != TimeSpan.Zero) is [_, ..] former)
        {
            // The last reports must be outdated first. Otherwise they and the new ones are a wrong majority.
            former.ForEach(static member => member.ClockError = TimeSpan.Zero);
            await World.Routines.DelayAsync(3000);
        }
        wrong.ForEach(member => member.ClockError = TimeSpan.FromSeconds(_chance.Pick([-3600, -15, 15, 3600])));
        WrongClocks += wrong.Count;
        await World.Routines.DelayAsync(wrong.Count > 0 ? 3000 : 0);
        return wrong.Count > 0;
    }

    private async Task WriteAsync()
    {
        for (var left = _chance.Between(4, 10); left > 0; left--)
        {
            var (key, isLock) = ($"key-{_written.Count}-{left}", _chance.OneIn(4));
            var timeToLive = TimeSpan.FromSeconds(_chance.Between(_isBeforeGate ? 8 : 2, 60));
            var began = Now;
            if (Outage.Find(_chance.Pick(_tools.Members), StoreName.Registers) is { } store
                && await PlainWrites.WriteAsync(store, key, [isLock ? LockRules.Kind : ValueChanges.Kind], timeToLive))
            {
                var latest = Now + (timeToLive * 1.011) + Tolerance;
                _written.Add(new Written(key, isLock, began + timeToLive, latest, Outage.Downtime));
            }
        }
    }

    private async Task ReadAsync(NodeMachine member, Chance chance)
    {
        for (; ; await World.Routines.DelayAsync(Outage.Find(member, StoreName.Registers) is null ? 5 : 150))
        {
            if (Outage.Find(member, StoreName.Registers) is not { } store)
            {
                continue;
            }
            Written[] asked = [.. _written];
            if (chance.OneIn(4))
            {
                await JudgeAsync(store, asked, end => new Scan(end));
                continue;
            }
            var changes = chance.OneIn(3);

            // A reported time is a promise, so it would keep a key that ends late from ever catching up.
            var readsTime = chance.OneIn(3) && !_lacksRightClocks;
            await Task.WhenAll(asked.TakeLast(12).Select(each => JudgeAsync(
                store, [each], end => changes ? new Probe(each.Key, end) : new Read(each.Key, readsTime, end))));
        }
    }

    private async Task JudgeAsync(
        StoreAt store, Written[] asked, Func<TaskCompletionSource<List<string>?>, RegisterRequest> create)
    {
        var (began, mayBeLate) = (Now, _lacksRightClocks);
        var end = new TaskCompletionSource<List<string>?>();
        var request = create(end);
        store.Registers!.Submit(request);
        if (await NodeClients.AwaitAsync(store.Process, end.Task) is not { } found)
        {
            return;
        }
        foreach (var each in asked)
        {
            var stops = each.IsLock ? Outage.Downtime - each.DowntimeBefore : TimeSpan.Zero;
            var what = $"{request.GetType().Name} at {store.Process.Machine}: {each.Key} (lock: {each.IsLock})";
            if (!found.Contains(each.Key) && Now < each.Earliest + stops)
            {
                World.Verdicts.Add("never early", $"{what} has ended {each.Earliest + stops - Now} early");
            }
            if (found.Contains(each.Key) && !each.IsLock && !mayBeLate && began > each.Latest)
            {
                World.Verdicts.Add("deadline", $"{what} exists {began - each.Latest} after its end");
            }
        }
    }

    private sealed record Written(string Key, bool IsLock, Instant Earliest, Instant Latest, TimeSpan DowntimeBefore);

    private sealed class Read(string key, bool readsTime, TaskCompletionSource<List<string>?> end)
        : ReadRequest(Encoding.ASCII.GetBytes(key))
    {
        public override bool ReadsTimeToLive => readsTime;

        public override void Done(in RegisterView state) => end.SetResult(state.Payload is null ? [] : [key]);

        public override void Fail(RegisterFailure failure) => end.SetResult(null);
    }

    private sealed class Probe(string key, TaskCompletionSource<List<string>?> end)
        : ChangeRequest(Encoding.ASCII.GetBytes(key), SwapFunction.Exists)
    {
        public override void Done(ReadOnlyMemory<byte> outcome) => end.SetResult(outcome.IsEmpty ? [] : [key]);

        public override void Fail(RegisterFailure failure) => end.SetResult(null);
    }

    private sealed class Scan(TaskCompletionSource<List<string>?> end) : ScanRequest(default, default, 1000)
    {
        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next) =>
            end.SetResult(next is null ? [.. keys.Select(static key => Encoding.ASCII.GetString(key.Span))] : null);

        public override void Fail(RegisterFailure failure) => end.SetResult(null);
    }
}
