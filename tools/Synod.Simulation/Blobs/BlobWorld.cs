using Synod.Blobs;
using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Paxos;
using Synod.Simulation.Registers;
using Synod.Simulation.Registers.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.Blobs;

/// <summary>
/// The object store on a random world of registers, with all its faults and changes of members. Collection runs every
/// few milliseconds, so no waiting time can hide a race.
/// </summary>
internal sealed class BlobWorld
{
    private const int ClientsPerMachine = 2;

    /// <summary>A world ends with the part of its time that has the first violation.</summary>
    private const int Parts = 10;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RotEvery = TimeSpan.FromMilliseconds(300);

    private readonly Chance _chance;

    public BlobWorld(ulong seed, BlobBug bug = BlobBug.None)
    {
        (_chance, Bug) = (new Chance(seed ^ 0xB10B), bug);
        var options = RandomRegisterWorld.OptionsOf(seed);
        options = options with { Clients = 0, Registers = options.Registers with { RescanPerSecondMax = 50_000 } };
        Registers = new RegisterWorld(options) { Blobs = this };
        Options = new BlobOptions
        {
            CollectInterval = TimeSpan.FromMilliseconds(_chance.Between(0, 100)),
            TransferTimeout = TimeSpan.FromMilliseconds(_chance.Between(100, 1000)),
            ResendAfter = TimeSpan.FromMilliseconds(40),
            RetryAfter = TimeSpan.FromMilliseconds(30),
            ScrubChunksPerPass = 4,
        };
        Disks = [.. Registers.Machines.Select(machine => new SimulatedChunkDisk(machine, _chance.Fork(), bug))];
        Clients = [.. Enumerable.Range(0, Disks.Count * ClientsPerMachine)
            .Select(i => new BlobClient(this, Bucket.KeyOf($"k{i}"), _chance.Fork()))];
        BucketClients = [.. Disks.Select((_, i) => new BucketClient(this, $"k{i}", _chance.Fork()))];
    }

    public static Bucket Bucket { get; } = new("bucket", 1, DateTimeOffset.UnixEpoch);

    public BlobBug Bug { get; }

    public RegisterWorld Registers { get; }

    public BlobOptions Options { get; }

    public IReadOnlyList<SimulatedChunkDisk> Disks { get; }

    public IReadOnlyList<BlobClient> Clients { get; }

    public IReadOnlyList<BucketClient> BucketClients { get; }

    /// <summary>Blobs whose client has not asked for the commit.</summary>
    public HashSet<ulong> Uncommitted { get; } = [];

    public IEnumerable<BlobClient> ClientsOf(RegisterMachine machine) =>
        Clients.Skip(machine.Index * ClientsPerMachine).Take(ClientsPerMachine);

    /// <summary>The old members count only until a node reports that the change is complete.</summary>
    public bool IsOnQuorum(ChunkId id) => HasMajority(Registers.Members.Current, id)
        || (Registers.Members is { IsSettled: false, Previous: { } previous } && HasMajority(previous, id));

    public BlobWorld Run()
    {
        RandomRegisterWorld.Roughen(Registers, _chance.Fork());
        Registers.Start();
        Registers.Faults.Start();
        Rot();
        for (var part = 0; part < Parts && Registers.Violations.Count == 0; part++)
        {
            Registers.Run(Registers.Options.Chaos / Parts);
        }
        Registers.Heal();
        Registers.ClientsRest = true;
        if (Registers.Violations.Count == 0 && !Registers.Until(Patience, IsTidy))
        {
            Registers.Verdicts.Add(
                "repair", $"the disks do not hold exactly the referenced chunks: {Registers.Describe()}");
        }
        return this;
    }

    private bool HasMajority(Configuration members, ChunkId id) =>
        2 * members.Voters.Count(voter => Disks[(int)voter.Number - 1].Files.ContainsKey(id)) > members.Voters.Count;

    /// <summary>
    /// Damages files of one machine. With changing members that could destroy the last reachable copy.
    /// </summary>
    private void Rot()
    {
        if (Registers is { ClientsRest: false, Options.Spares: 0 })
        {
            foreach (var id in Disks[0].Files.Keys.OrderBy(static id => id.High).Where(_ => _chance.OneIn(8)).ToList())
            {
                Disks[0].Files[id] = null;
            }
            Registers.Scheduler.After(RotEvery, Rot);
        }
    }

    /// <summary>Whether every object is readable, and every voter has its chunks and no others.</summary>
    private bool IsTidy()
    {
        if (!Registers.Members.IsSettled || !Registers.Core.All(static machine => machine.IsWell)
            || Registers.Machines.Any(static machine => machine.Process?.Blobs!.Node.Uploads.IsEmpty == false))
        {
            return false;
        }
        // A read repairs its node. So the first machine, whose files are damaged, must find the damage itself.
        var node = Registers.Core[^1].Process!.Blobs!.Node;
        Task<string[]>? reading = null;
        node.Actor.Post(
            _ => reading = Task.WhenAll(
                Clients.Select(client => client.ReadBackAsync(node)).Append(BucketClient.ReadBackAsync(node))),
            null);
        if (!Registers.Until(TimeSpan.FromSeconds(5), () => reading is { IsCompleted: true }) || reading!.IsFaulted)
        {
            return false;
        }
        var referenced = string.Concat(reading.Result).Select(BlobClient.IdOf).ToHashSet();
        return Registers.Core.Select(machine => Disks[machine.Index].Files)
            .All(files => referenced.SetEquals(files.Keys) && !files.ContainsValue(null));
    }
}
