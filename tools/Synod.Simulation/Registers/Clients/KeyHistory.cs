using Synod.Paxos;
using Synod.Simulation.Clients;
using Synod.Simulation.Time;

namespace Synod.Simulation.Registers.Clients;

/// <summary>All operations on registers, in the order of their calls.</summary>
internal sealed class KeyHistory(Scheduler scheduler)
{
    private const int PlacesPerNanosecondLog = 18;

    private readonly List<KeyOperation> _operations = [];
    private long _last;

    public IReadOnlyList<KeyOperation> Operations => _operations;

    public ulong NextNumber => (ulong)_operations.Count + 1;

    /// <summary>The place of an instant among all calls and answers.</summary>
    public static long PlaceOf(Instant instant) => instant.Nanoseconds << PlacesPerNanosecondLog;

    /// <summary>A place after all earlier calls and answers.</summary>
    public long NextPlace() => _last = Math.Max(_last + 1, PlaceOf(scheduler.Now));

    public void Call(KeyOperation operation) => _operations.Add(operation);

    public void Answer(KeyOperation operation, Ending ending)
    {
        operation.Answered = ending == Ending.Unknown ? long.MaxValue : NextPlace();
        operation.Ending = ending;
    }

    /// <summary>The operation whose time to live a value has.</summary>
    public KeyOperation SetterOfTimeToLive(ulong value)
    {
        var operation = _operations[(int)value - 1];
        while (operation.KeepsTimeToLive && operation.Expected != 0)
        {
            operation = _operations[(int)operation.Expected - 1];
        }
        return operation;
    }

    public int Count(Ending ending) => _operations.Count(operation => operation.Ending == ending);
}
