using Synod.Paxos.Multi;

namespace Synod.Paxos.Tests.Multi;

/// <summary>
/// One faulty peer that sends valid frames: every kind of message, with boundary numbers in every field, in every state
/// of a replica.
/// </summary>
[Trait("Category", "Slow")]
public sealed class BoundaryNumberTests
{
    private const int DrawsPerKind = 400;
    private const int MessagesPerSeed = 300;
    private const ulong Persisted = 1000;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private static readonly Instant Now = new(1_000_000_000_000);

    /// <summary>Limits that are small enough for messages to reach them.</summary>
    internal static readonly ReplicaOptions Small = new()
    {
        WindowSlots = 16,
        AcceptAheadMax = 32,
        CatchUpSlotsMax = 8,
        CampaignLagSlotsMax = 16,
        LogTailSlotsMax = 16,
        CommandBytesMax = 100,
        WindowBytesMax = 500,
        AcceptAheadBytesMax = 1000,
        PromisePageBytesMax = 200,
    };

    public static TheoryData<string> States => [.. StatesByName().Keys];

    [Checklist("4")]
    [Theory]
    [MemberData(nameof(States))]
    public void No_message_of_one_peer_makes_a_step_throw(string state)
    {
        var bytes = StatesByName()[state]();
        foreach (var kind in BoundaryMessages.Kinds)
        {
            for (var seed = 0; seed < DrawsPerKind; seed++)
            {
                var (replica, output) = Read(bytes);
                Carry($"{kind}, seed {seed}", () =>
                {
                    new BoundaryMessages(seed, FromTwo).Step(kind, replica, Now, output);
                    EndTurn(replica, output, Now);
                });
            }
        }
    }

    [Theory]
    [MemberData(nameof(States))]
    public void No_series_of_messages_of_one_peer_makes_a_step_throw(string state)
    {
        var bytes = StatesByName()[state]();
        for (var seed = 0; seed < DrawsPerKind; seed++)
        {
            var (replica, output) = Read(bytes);
            var messages = new BoundaryMessages(seed, FromTwo);
            var now = Now;
            for (var i = 0; i < MessagesPerSeed; i++)
            {
                var kind = messages.AnyKind();
                Carry($"seed {seed}, message {i}, {kind}", () =>
                {
                    messages.Step(kind, replica, now, output);
                    EndTurn(replica, output, now);
                });
                now += TimeSpan.FromMilliseconds(i % 50);
            }
        }
    }

    /// <summary>The peer's decrees are correct and only its numbers are wrong, so all logs must stay equal.</summary>
    [Checklist("4")]
    [Fact]
    public void After_absurd_numbers_of_one_peer_the_others_elect_a_leader_and_choose()
    {
        MessageKind[] kinds =
            [.. BoundaryMessages.Kinds.Except([MessageKind.Accept, MessageKind.Learn, MessageKind.Promise])];
        for (var seed = 0; seed < 20; seed++)
        {
            var cluster = new ReplicaCluster(3, Small);
            cluster.RunUntil(() => cluster.Leaders.Count() == 1, Deadline);
            var faulty = seed % 3;
            var messages = new BoundaryMessages(seed, new Sender(cluster.Configuration.Voters[faulty], 1, 1));
            for (var i = 0; i < MessagesPerSeed; i++)
            {
                foreach (var to in Enumerable.Range(0, 3).Where(to => to != faulty))
                {
                    cluster.Inject(
                        to, (replica, output) => messages.Step(kinds[i % kinds.Length], replica, cluster.Now, output));
                }
                cluster.Run(TimeSpan.FromMilliseconds(2));
            }
            cluster.Kill(faulty);
            cluster.RunUntil(() => cluster.Leaders.Count() == 1, Deadline);
            cluster.Propose(cluster.Leaders.Single(), "after");
            cluster.RunUntil(
                () => Enumerable.Range(0, 3).All(i => i == faulty || cluster.TextsOf(i).Contains("after")), Deadline);
        }
    }

    private static Sender FromTwo => new(new NodeId(2), 1, 1);

    private static void Carry(string what, Action step)
    {
        try
        {
            step();
        }
        catch (Exception e) when (e is not Xunit.Sdk.XunitException)
        {
            Assert.Fail($"{what}: {e}");
        }
    }

    private static void EndTurn(Replica replica, ReplicaOutput output, Instant now)
    {
        replica.Finish(now, 0, output);
        Assert.True(output.Records.Count < 1000, "one message must not fill the journal");
        output.Clear();
        replica.Persisted(now, output.LastRecord, output);
        replica.Finish(now, 0, output);
        output.Clear();
    }

    private static (Replica Replica, ReplicaOutput Output) Read(byte[] bytes)
    {
        var replica = new Replica(new NodeId(1), Configuration.OfMajority(3), Small);
        var reader = new StateReader(bytes);
        replica.Read(ref reader, Now, Persisted);
        var output = new ReplicaOutput();
        output.ContinueAfter(Persisted + 100);
        return (replica, output);
    }

    private static Dictionary<string, Func<byte[]>> StatesByName() => new()
    {
        ["new"] = () => Written(new ReplicaCluster(3, Small)),
        ["follower"] = () => Written(Led(leads: false)),
        ["leader"] = () => Written(Led(leads: true)),
        ["leader with open slots"] = () => Written(WithOpenSlots(Led(leads: true))),
        ["follower with open slots"] = () => Written(WithOpenSlots(Led(leads: false))),
        ["candidate whose promise is not durable"] = () => Written(Campaigning(isDurable: false)),
        ["candidate"] = () => Written(Campaigning(isDurable: true)),
        ["catching up"] = () => Written(CatchingUp()),
        ["after a snapshot"] = () => Written(AfterSnapshot()),
    };

    private static byte[] Written(ReplicaCluster cluster)
    {
        var writer = new StateWriter();
        cluster[0].Write(writer, cluster.Now);
        return writer.Written.ToArray();
    }

    private static ReplicaCluster Led(bool leads)
    {
        var cluster = new ReplicaCluster(3, Small);
        cluster.Inject(leads ? 0 : 1, (replica, output) => replica.Campaign(cluster.Now, output));
        cluster.RunUntil(() => cluster[leads ? 0 : 1].IsLeading, Deadline);
        for (var i = 0; i < 40; i++)
        {
            cluster.Propose(cluster.Leaders.Single(), $"{i}");
            cluster.Run(TimeSpan.FromMilliseconds(5));
        }
        Assert.Equal(40, cluster.TextsOf(0).Length);
        return cluster;
    }

    private static ReplicaCluster WithOpenSlots(ReplicaCluster cluster)
    {
        cluster.Drops = (_, _, kind) => kind == MessageKind.Accepted;
        for (var i = 0; i < 5; i++)
        {
            cluster.Propose(cluster.Leaders.Single(), $"open {i}");
        }
        cluster.Run(TimeSpan.FromMilliseconds(5));
        return cluster;
    }

    private static ReplicaCluster Campaigning(bool isDurable)
    {
        var cluster = WithOpenSlots(Led(leads: false));
        cluster.Drops = (_, to, kind) => to == 0 && kind == MessageKind.Promise;
        cluster.Stalled[0] = !isDurable;
        cluster.Inject(0, (replica, output) => replica.Campaign(cluster.Now, output));
        cluster.Run(TimeSpan.FromMilliseconds(5));
        Assert.False(cluster[0].IsIdle || cluster[0].IsLeading);
        return cluster;
    }

    private static ReplicaCluster CatchingUp()
    {
        var cluster = Led(leads: false);
        cluster.Drops = (_, to, kind) => to == 0 && kind is MessageKind.Accept or MessageKind.Learn;
        for (var i = 0; i < 10; i++)
        {
            cluster.Propose(1, $"missed {i}");
            cluster.Run(TimeSpan.FromMilliseconds(50));
        }
        Assert.Contains(cluster.Sent, sent => sent is { From: 0, Which.Kind: MessageKind.CatchUp });
        return cluster;
    }

    private static ReplicaCluster AfterSnapshot()
    {
        var cluster = WithOpenSlots(Led(leads: false));
        cluster.Inject(0, (replica, output) =>
            Assert.True(replica.InstallSnapshot(cluster.Now, replica.ChosenUpTo + 3, output)));
        return cluster;
    }
}
