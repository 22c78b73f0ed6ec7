using Synod.Contracts;
using Synod.Registers;
using Synod.Registers.Storage;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Worlds;
using Synod.Storage.Journals;

namespace Synod.Simulation.Registers;

/// <summary>Which faults a world of registers has.</summary>
internal sealed record RegisterFaultMix
{
    /// <summary>The mean time between two faults.</summary>
    public TimeSpan Every { get; init; } = TimeSpan.FromMilliseconds(400);

    /// <summary>Processes end and machines lose power, often in the middle of a write.</summary>
    public bool Crashes { get; init; } = true;

    public bool Pauses { get; init; } = true;

    public bool Partitions { get; init; } = true;

    /// <summary>Disks are slow, stalled or full, or fail.</summary>
    public bool Disks { get; init; } = true;

    /// <summary>One node is down for most of the time.</summary>
    public bool LongAbsence { get; init; }

    /// <summary>See <see cref="Faults.LateFrames"/>.</summary>
    public bool HasLateFrames { get; init; }
}

/// <summary>Mistakes of an API in front of the registers, or of a client library.</summary>
internal sealed record RegisterApiBugs
{
    /// <summary>Some changes are sent to the node a second time.</summary>
    public bool RetriesUnasked { get; init; }

    /// <summary>"Not done" where the outcome is unknown.</summary>
    public bool GuessesNotDone { get; init; }

    /// <summary>Clocks of nodes run at twice their speed.</summary>
    public bool ClocksAreFast { get; init; }
}

/// <summary>Everything about a world of registers, except the random numbers.</summary>
internal sealed record RegisterWorldOptions
{
    public required ulong Seed { get; init; }

    /// <summary>The members at the beginning.</summary>
    public int Nodes { get; init; } = 3;

    /// <summary>Further machines, which become members later. With none, the members stay the same.</summary>
    public int Spares { get; init; }

    /// <summary>The mean time between two changes of the members.</summary>
    public TimeSpan MembersChangeEvery { get; init; } = TimeSpan.FromSeconds(1);

    public int Clients { get; init; } = 6;

    /// <summary>Whether a further client watches a key of its own.</summary>
    public bool HasWatcher { get; init; }

    /// <summary>Whether the keys are often listed and counted.</summary>
    public bool HasScanner { get; init; }

    /// <summary>Whether the clients move on from key to key. No write then repairs what a node has missed.</summary>
    public bool HasColdKeys { get; init; }

    /// <summary>Keys with a single value, which is changed, deleted and expires.</summary>
    public int Values { get; init; } = 3;

    /// <summary>Keys with a list, to which each change appends an entry.</summary>
    public int Lists { get; init; } = 2;

    /// <summary>The longest time between two requests of a client, as a rule.</summary>
    public TimeSpan ThinkMost { get; init; } = TimeSpan.FromMilliseconds(30);

    /// <summary>The longest time to live.</summary>
    public TimeSpan TimeToLiveMost { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long faults happen.</summary>
    public TimeSpan Chaos { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The change function, if it is not that of the usual clients.</summary>
    public IChangeFunction? Function { get; init; }

    /// <summary>If set, it gives each process its change function, and wraps its links.</summary>
    public Func<RegisterProcess, IPeers, (IChangeFunction Function, IPeers Links)>? Host { get; init; }

    /// <summary>Until then the nodes send only what the last release knows.</summary>
    public TimeSpan GateOpensAfter { get; init; }

    public RegisterFaultMix Faults { get; init; } = new();

    public RegisterOptions Registers { get; init; } = new();

    public JournalOptions Journal { get; init; } = WorldOptions.SmallJournal;

    public CheckpointOptions Checkpoints { get; init; } = new();

    /// <summary>How much the speed of a clock may differ from the true one.</summary>
    public int ClockDriftPartsPerMillion { get; init; } = 300;

    /// <summary>The longest that a busy machine lets an actor wait.</summary>
    public TimeSpan TurnLatencyMost { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>A planted bug: syncs do nothing, and report success.</summary>
    public bool SyncsAreLies { get; init; }

    public RegisterApiBugs Apis { get; init; } = new();
}
