using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Simulation.Nodes;
using Synod.Simulation.Worlds;
using Synod.Storage.Snapshots;

namespace Synod.Simulation.Tests;

/// <summary>State machines and services at the edges of their interfaces.</summary>
public sealed class UnusualStateMachineTests
{
    private const int Chunk = SnapshotChunk.PayloadBytesMax;

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(20);

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(0)]
    [InlineData(0, 5, 0, 0)]
    [InlineData(3, Chunk + 1, 0)]
    public void Slices_of_any_length_reach_a_peer_and_a_restart_unchanged(params int[] slices)
    {
        var world = Scenario.Formed(3, 1, o => o with
        {
            Clients = 0,
            StateMachine = _ => new Sliced(slices),
            Replica = new ReplicaOptions { LogTailSlotsMax = 1 },
            Snapshots = new SnapshotOptions { EveryDecrees = 20, TailDecrees = 0, JournalPerSnapshotMin = 0 },
        });
        var (leader, late) = (Scenario.LeaderOf(world), Scenario.FollowersOf(world)[0]);
        late.LosePower();
        var commands = 0UL;
        for (; leader.Life!.Node!.Snapshots!.Taken < 2; commands++)
        {
            Assert.Null(Run(world, leader, new Command()).Failure);
        }
        for (var life = 0; life < 2; life++)
        {
            late.Boot();
            Assert.True(
                world.Until(Within, () => late.IsWell && late.Life!.Node!.State.Machine.EffectSum == commands),
                world.Describe());
            late.LosePower();
        }
        Assert.Equal(1, world.Judges.Snapshots[SnapshotNoticeKind.Installed]);
        Assert.Equal(1, world.Judges.Snapshots[SnapshotNoticeKind.Recovered]);
        Assert.Empty(world.Violations);
    }

    [Fact]
    public void A_command_of_a_service_that_fits_into_no_decree_is_refused_at_the_call()
    {
        var (world, services) = WithServices();
        var leader = Scenario.LeaderOf(world);
        var host = services[leader].Host!;
        Assert.Throws<ArgumentOutOfRangeException>(() => host.TryProposeAsLeader(host.LeaderBallot, new byte[Chunk]));
        Assert.True(host.TryProposeAsLeader(host.LeaderBallot, default));
        Assert.True(world.Until(Within, () => leader.Life!.Node!.State.Machine.EffectSum == 1), world.Describe());
    }

    [Fact]
    public void An_answer_above_the_limit_fails_its_question_and_closes_no_connection()
    {
        var (world, _) = WithServices();
        var question = new Question();
        var longest = 0;
        world.Network.OnSent += (_, _, _, frame) => longest = Math.Max(longest, frame.Length);
        Scenario.FollowersOf(world)[0].Life!.Node!.Submit(question);
        Assert.True(world.Until(Within, () => question.Failure is not null));
        Assert.InRange(longest, 1, LeaderQuery.BytesMax); // A peer closes the connection after a longer answer.
    }

    private static (World World, Dictionary<Machine, Talkative> Services) WithServices()
    {
        Dictionary<Machine, Talkative> services = [];
        var world = Scenario.Formed(3, 1, o => o with
        {
            Clients = 0,
            StateMachine = _ => new Sliced([0]),
            Service = life => services[life.Machine] = new Talkative(),
        });
        return (world, services);
    }

    private static Command Run(World world, Machine machine, Command command)
    {
        machine.Life!.Node!.Submit(command);
        Assert.True(world.Until(Within, () => command.HasEnded), world.Describe());
        return command;
    }

    private sealed class Command() : CommandRequest(default)
    {
        public bool HasEnded { get; private set; }

        public Failure? Failure { get; private set; }

        public override void Applied(Outcome outcome, IStateMachine state) => HasEnded = true;

        public override void Fail(Failure failure) => (HasEnded, Failure) = (true, failure);
    }

    private sealed class Question() : LeaderQuery(default)
    {
        public Failure? Failure { get; private set; }

        public override bool TryAnswer(ReadOnlyMemory<byte> answer, TimeSpan age) => true;

        public override void Fail(Failure failure) => Failure = failure;
    }

    private sealed class Talkative : StateMachineService
    {
        public IServiceHost? Host { get; private set; }

        public override void Start(IServiceHost host, IStateMachine state) => Host = host;

        public override ReadOnlyMemory<byte> Answer(ReadOnlyMemory<byte> question) =>
            new byte[LeaderQuery.BytesMax + 1];
    }

    private sealed class Done : Outcome;

    /// <summary>Counts its commands. Its snapshot has slices of the given lengths, then one with the count.</summary>
    private sealed class Sliced(int[] slices) : IStateMachine, ISnapshotCursor, ISnapshotBuilder
    {
        public Slot DurableUpTo => Slot.Zero;

        public ulong EffectSum { get; private set; }

        public byte FormatVersion => 0;

        public long Written { get; private set; }

        public long Taken { get; private set; }

        public Outcome? Apply(Slot slot, ReadOnlySpan<byte> command, bool wantOutcome)
        {
            EffectSum++;
            return new Done();
        }

        public ISnapshotCursor OpenSnapshot() => new Sliced(slices) { EffectSum = EffectSum };

        public ISnapshotBuilder? BuildFromSnapshot(byte formatVersion) => new Sliced(slices);

        public bool WriteSlice(ByteWriter into, int bytesMax)
        {
            if (Written == slices.Length)
            {
                into.U64(EffectSum);
            }
            else
            {
                into.Take(slices[Written]).Fill((byte)(Written + 1));
            }
            return Written++ < slices.Length;
        }

        public void Close()
        {
        }

        public string? Take(ReadOnlyMemory<byte> slice)
        {
            if (Taken++ == slices.Length)
            {
                EffectSum = new ByteReader(slice).U64();
                return null;
            }
            return slice.Length != slices[Taken - 1] || slice.Span.ContainsAnyExcept((byte)Taken) ? "changed" : null;
        }

        public IStateMachine? Finish() => this;
    }
}
