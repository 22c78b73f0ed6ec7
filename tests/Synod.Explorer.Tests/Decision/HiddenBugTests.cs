using Synod.Explorer.Essential;
using Synod.Explorer.Practical;
using Synod.Explorer.Tests.Essential;
using Synod.Paxos;
using Synod.Paxos.Essential;
using Synod.Paxos.Practical;

namespace Synod.Explorer.Tests.Decision;

/// <summary>
/// Proposers that react to exactly those messages that are dropped as dead. In a complete search each of them violates
/// agreement. The reduced search must find a violation as well.
/// </summary>
public class HiddenBugTests
{
    private static readonly Dictionary<string, PaxosWorldOptions> Wrong = new()
    {
        ["the same voter counted twice"] = new()
        {
            MakeProposer = (self, configuration) => new CountsAnswersProposer(self, configuration),
        },
        ["a late promise changes the value of a ballot"] = new()
        {
            MakeProposer = (self, configuration) => new AdoptsLateProposer(self, configuration),
        },
    };

    public static TheoryData<string> Bugs => [.. Wrong.Keys];

    [Theory]
    [MemberData(nameof(Bugs))]
    public void The_search_without_dead_messages_finds_a_violation_too(string bug)
    {
        var whole = Exploration.Explore(new PaxosWorld(Wrong[bug]), new ExplorationLimits(), PaxosProperties.All);
        Assert.Equal(ExplorationEnd.FirstViolation, whole.End);
        var reduced = Exploration.Explore(
            new PaxosWorld(Wrong[bug] with { DropsDeadMessages = true }), new ExplorationLimits(), PaxosProperties.All);
        Assert.True(reduced.End == ExplorationEnd.FirstViolation, reduced.ToString());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_member_that_changes_its_value_late_is_found_too()
    {
        var options = new PracticalWorldOptions
        {
            SyncIsAStep = false,
            Nacks = false,
            MakeMember = (self, configuration) => new AdoptsLateMember(self, configuration),
        };
        var whole = Exploration.Explore(
            new PracticalWorld(options), new ExplorationLimits(), PracticalProperties.OneValuePerBallot);
        Assert.Equal(ExplorationEnd.FirstViolation, whole.End);
        var reduced = Exploration.Explore(
            new PracticalWorld(options with { DropsDeadMessages = true }),
            new ExplorationLimits(), PracticalProperties.All);
        Assert.True(reduced.End == ExplorationEnd.FirstViolation, reduced.ToString());
    }

    /// <summary>As a leader it still adopts the accepted value of a late promise.</summary>
    private sealed class AdoptsLateMember(NodeId self, Configuration configuration)
        : PracticalMember(self, configuration)
    {
        public override Accept? Step(in Promise promise) =>
            Stage == ProposerStage.Leading && promise.Ballot == Ballot && promise.AcceptedValue is { } value
                ? new Accept(Ballot, value)
                : base.Step(promise);
    }

    /// <summary>Counts answers, and not the acceptors that sent them.</summary>
    private sealed class CountsAnswersProposer(NodeId self, Configuration configuration)
        : UncheckedProposer(self, configuration)
    {
        private byte _answers;

        protected override bool HasQuorum => _answers >= 2;

        public override AfterWrite<BallotMark, Prepare> Prepare()
        {
            _answers = 0;
            return base.Prepare();
        }

        public override Accept? Step(in Promise promise)
        {
            if (promise.Ballot == Ballot && !HasSent)
            {
                _answers++;
            }
            return base.Step(promise);
        }

        public override void Restart(BallotMark durable)
        {
            _answers = 0;
            base.Restart(durable);
        }

        public override void Write(StateWriter writer)
        {
            base.Write(writer);
            writer.WriteByte(_answers);
        }

        public override void Read(ref StateReader reader)
        {
            base.Read(ref reader);
            _answers = reader.ReadByte();
        }
    }

    /// <summary>After its Accept it still adopts a higher accepted value from a late promise.</summary>
    private sealed class AdoptsLateProposer(NodeId self, Configuration configuration)
        : UncheckedProposer(self, configuration)
    {
        protected override bool AdoptsLatePromises => true;
    }
}
