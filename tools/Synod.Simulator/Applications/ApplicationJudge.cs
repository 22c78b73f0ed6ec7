using Synod.Node.Stores.Registers.Calls;
using Synod.Paxos;
using Synod.Simulation.Clients;
using Synod.Simulation.Judges;
using Synod.Simulation.Registers;
using Synod.Simulation.Registers.Clients;
using Synod.Simulation.Registers.Nodes;

namespace Synod.Simulator.Applications;

/// <summary>One call on a value. Each value is the number of the call that has written it, and 0 is none.</summary>
internal sealed record ValueCall(ulong Number, string Key, long Called, Instant CalledAt, ulong VersionBefore)
{
    public long Answered { get; set; } = long.MaxValue;

    public Ending Ending { get; set; } = Ending.Unknown;

    /// <summary>The value that it has found or expects; for an update, the input of the last run.</summary>
    public ulong? Found { get; set; }

    public ulong? Leaves { get; set; }

    public TimeSpan? TimeToLive { get; set; }
}

/// <summary>
/// Values are linearizable, versions grow, and a lock has one holder. An update counts only with its last run, so one
/// that takes effect twice leaves a history without an explanation.
/// </summary>
internal sealed class ApplicationJudge(RegisterWorld world)
{
    /// <summary>The timers of a process that continues fire within this time.</summary>
    private static readonly TimeSpan ResumeWithin = TimeSpan.FromMilliseconds(5);

    private readonly Dictionary<string, ulong> _versions = [];
    private readonly List<(RegisterProcess Process, RegisterLock Lock)> _holders = [];

    public List<ValueCall> Calls { get; } = [];

    public ValueCall Begin(string key)
    {
        Calls.Add(new ValueCall(
            (ulong)Calls.Count + 1, key, world.History.NextPlace(), world.Scheduler.Now,
            _versions.GetValueOrDefault(key)));
        return Calls[^1];
    }

    public void End(ValueCall call, Ending ending, ulong version = 0)
    {
        call.Ending = ending;
        call.Answered = ending == Ending.Unknown ? long.MaxValue : world.History.NextPlace();
        if (version != 0 && version < call.VersionBefore + (call.Leaves is null ? 0UL : 1))
        {
            world.Verdicts.Add("versions", $"{call} has the version {version}");
        }
        _versions[call.Key] = Math.Max(version, _versions.GetValueOrDefault(call.Key));
    }

    public void Granted(RegisterProcess process, RegisterLock held)
    {
        foreach (var (other, former) in _holders)
        {
            var runs = other is { IsDead: false, IsPaused: false }
                && world.Scheduler.Now - other.ReadySince > ResumeWithin;
            if (former.Token >= held.Token || (runs && !former.Ended.IsCancellationRequested))
            {
                world.Verdicts.Add(
                    "one holder", $"{process.Machine} gets the token {held.Token}, {other.Machine} has {former.Token}");
            }
        }
        _holders.Add((process, held));
    }

    public void Close()
    {
        foreach (var calls in Calls.Where(static call => call.Ending != Ending.NotDone).GroupBy(call => call.Key))
        {
            var seen = calls.Select(static call => call.Found).ToHashSet();
            var operations = calls.SelectMany(call => OperationsOf(call, seen.Contains(call.Number))).ToList();
            if (new Search(operations).Run() is not SearchResult.Linearizable and var result)
            {
                world.Verdicts.Add("linearizability", $"key {calls.Key}, {operations.Count} operations: {result}");
            }
        }
    }

    private static IEnumerable<RegisterOperation> OperationsOf(ValueCall call, bool isSeen)
    {
        var isDone = call.Ending == Ending.Done;
        if (isDone)
        {
            yield return new(call.Called, call.Answered, call.Found, call.Leaves, null);
        }
        else if (call.Leaves == 0 || (call.Leaves > 0 && isSeen))
        {
            yield return new(call.Called, long.MaxValue, null, call.Leaves, call.Found);
        }
        if (call is { Leaves: > 0, TimeToLive: { } time })
        {
            // A value that no call has met can have replaced another one, and then expired.
            yield return new(
                KeyHistory.PlaceOf(call.CalledAt + time), long.MaxValue, null, 0,
                isDone || isSeen ? call.Number : call.Found);
        }
    }
}
