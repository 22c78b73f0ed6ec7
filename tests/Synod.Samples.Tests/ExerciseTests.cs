using Synod.Paxos;
using Synod.Paxos.Essential;
using Synod.Samples.Exercise;

namespace Synod.Samples.Tests;

/// <summary>The exercise refutes the usual mistakes of students, and accepts a correct answer.</summary>
public sealed class ExerciseTests
{
    public enum Mistake
    {
        NeverAccepts,
        IgnoresReportedValues,
        BreaksPromise,
        KeepsOldPromises,
        CountsOtherBallots,
        AdoptsLastValue,
        AcceptsWithoutPromising,
        CollectsAfterCrash,
    }

    [Fact]
    public void The_given_roles_choose_two_values()
    {
        var report = Refute(new YourRoles());
        // Each proposer needs a start, a Prepare, a Promise and two Accepts.
        Assert.Contains("2. Two proposers: wrong. The shortest counter-example has 10 steps.", report);
        Assert.Contains("violated: agreement", report);
    }

    [Theory]
    [InlineData(Mistake.NeverAccepts, "It never happens that a value is chosen")]
    [InlineData(Mistake.IgnoresReportedValues, "Two proposers: wrong")]
    [InlineData(Mistake.BreaksPromise, "Two proposers: wrong")]
    [InlineData(Mistake.KeepsOldPromises, "try again: wrong")]
    [InlineData(Mistake.CountsOtherBallots, "try again: wrong")]
    [InlineData(Mistake.AdoptsLastValue, "try again: wrong")]
    [InlineData(Mistake.AcceptsWithoutPromising, "try again: wrong")]
    [InlineData(Mistake.CollectsAfterCrash, "crash: wrong")]
    [Trait("Category", "Slow")]
    public void One_mistake_is_refuted(Mistake mistake, string verdict) =>
        Assert.Contains(verdict, Refute(new MistakenRoles(mistake)));

    [Fact]
    [Trait("Category", "Slow")]
    public void The_solution_passes_all_levels()
    {
        using var report = new StringWriter();
        Assert.True(Examination.Run(new Solution(), report), report.ToString());
    }

    private static string Refute(IRoles roles)
    {
        using var report = new StringWriter();
        Assert.False(Examination.Run(roles, report));
        return report.ToString();
    }

    private sealed class MistakenRoles(Mistake mistake) : IRoles
    {
        private readonly Solution _right = new();

        public Prepare Begin(NodeId self, ref ProposerState state)
        {
            var promises = state.Promises;
            var prepare = _right.Begin(self, ref state);
            if (mistake == Mistake.KeepsOldPromises)
            {
                state.Promises = promises;
            }
            return prepare;
        }

        public Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare) =>
            _right.OnPrepare(self, ref state, prepare);

        public Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
        {
            if (mistake == Mistake.CollectsAfterCrash && promise.Ballot == state.Ballot && state.Promises.Count == 0)
            {
                state.IsCollecting = true;
            }
            var accept = _right.OnPromise(cluster, ref state, mistake switch
            {
                Mistake.IgnoresReportedValues => promise with { AcceptedValue = null },
                Mistake.CountsOtherBallots => promise with { Ballot = state.Ballot },
                _ => promise,
            });
            if (mistake == Mistake.AdoptsLastValue)
            {
                state.HighestAccepted = Ballot.None;
            }
            return accept;
        }

        public Accepted? OnAccept(NodeId self, ref AcceptorState state, Accept accept)
        {
            var promised = state.Promised;
            if (mistake == Mistake.BreaksPromise)
            {
                state = state with { Promised = Ballot.None };
            }
            var accepted = _right.OnAccept(self, ref state, accept);
            if (mistake == Mistake.AcceptsWithoutPromising)
            {
                state = state with { Promised = promised };
            }
            return mistake == Mistake.NeverAccepts ? null : accepted;
        }
    }
}
