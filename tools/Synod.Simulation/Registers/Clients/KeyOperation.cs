using System.Globalization;
using System.Text;
using Synod.Paxos;
using Synod.Registers.Requests;
using Synod.Simulation.Clients;
using Synod.Simulation.Registers.Nodes;

namespace Synod.Simulation.Registers.Clients;

/// <summary>What a client requests.</summary>
internal enum KeyOperationKind : byte
{
    /// <summary>Reads a register.</summary>
    Get = 1,

    /// <summary>Reads a register with a change that writes nothing.</summary>
    Look = 2,

    Put = 3,

    /// <summary>Puts a value if the register has the expected one.</summary>
    Swap = 4,

    Delete = 5,

    /// <summary>Appends an entry to a list.</summary>
    Append = 6,

    /// <summary>Lists all keys.</summary>
    Scan = 7,
}

/// <summary>One request of a client, from call to answer. It writes its own number.</summary>
internal sealed class KeyOperation
{
    /// <summary>From 1.</summary>
    public required ulong Number { get; init; }

    public required int Client { get; init; }

    public required KeyOperationKind Kind { get; init; }

    public required string Key { get; init; }

    /// <summary>What a <see cref="KeyOperationKind.Swap"/> expects; 0 for an empty register.</summary>
    public ulong Expected { get; init; }

    /// <summary>The time to live of the value; zero if it does not expire.</summary>
    public TimeSpan TimeToLive { get; init; }

    /// <summary>The time to live is much shorter if the operation replaces a value with an odd number.</summary>
    public bool VariesTimeToLive { get; init; }

    /// <summary>Whether the operation asks for the time that remains.</summary>
    public bool ReadsTimeToLive { get; init; }

    /// <summary>The time that remains, if the operation has asked for it and the value expires.</summary>
    public TimeSpan? Remaining { get; set; }

    /// <summary>The request of a <see cref="KeyOperationKind.Get"/> that watches its key.</summary>
    public WatchRequest? Watch { get; set; }

    /// <summary>The watch that a <see cref="KeyOperationKind.Look"/> ends, through the same process.</summary>
    public KeyOperation? Watched { get; init; }

    /// <summary>The value expires when the one before it would have expired.</summary>
    public bool KeepsTimeToLive { get; init; }

    /// <summary>The bytes of the value after the number.</summary>
    public int FillBytes { get; init; }

    public required RegisterProcess Process { get; init; }

    public required Instant CalledAt { get; init; }

    /// <summary>The place of the call among all calls and answers, in real time.</summary>
    public required long Called { get; init; }

    /// <inheritdoc cref="Called"/>
    public long Answered { get; set; } = long.MaxValue;

    public Ending Ending { get; set; }

    /// <summary>How often the node has answered.</summary>
    public int Endings { get; set; }

    /// <summary>The value before the operation, or the number of entries after it.</summary>
    public ulong Found { get; set; }

    /// <summary>The last entry of a list that was read.</summary>
    public ulong LastEntry { get; set; }

    /// <summary>The version of the register after the operation; 0 if the answer has none.</summary>
    public ulong Version { get; set; }

    public bool Changed { get; set; }

    /// <summary>The keys that a <see cref="KeyOperationKind.Scan"/> has found.</summary>
    public IReadOnlyList<string> Keys { get; set; } = [];

    /// <summary>Whether it changes nothing.</summary>
    public bool IsRead => Kind is KeyOperationKind.Get or KeyOperationKind.Look or KeyOperationKind.Scan;

    public byte[] KeyBytes => Encoding.ASCII.GetBytes(Key);

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"#{Number} c{Client} {Process.Machine}/{Process.Number} {Kind} {Key}")
        + (Kind == KeyOperationKind.Swap ? $" if {Expected}" : "")
        + (KeepsTimeToLive ? " keeps ttl" : TimeToLive > TimeSpan.Zero ? $" ttl {TimeToLive.TotalMilliseconds}" : "")
        + $": {Ending} found {Found} version {Version}{(Changed ? " changed" : "")}";
}
