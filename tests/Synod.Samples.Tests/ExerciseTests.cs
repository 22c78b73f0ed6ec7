using Synod.Paxos;
using Synod.Paxos.Essential;
using Synod.Samples.Exercise;
using Synod.Samples.Exercise.Judging;
using Synod.Samples.Tests.Answers;

namespace Synod.Samples.Tests;

/// <summary>The exercise passes correct answers of any form, and refutes each wrong one with a real run.</summary>
public sealed class ExerciseTests
{
    [Fact]
    public void The_given_roles_choose_two_values()
    {
        // Each proposer needs a start, a Prepare, a Promise and two Accepts.
        var report = Refute(() => new YourRoles());
        Assert.Contains("2. Two proposers: wrong. Two values are chosen in 10 steps.", report);
        Assert.Contains("begins ballot 1.p2", report);
    }

    [Theory]
    [InlineData(typeof(Solution))]
    [InlineData(typeof(RefusesByThrowing))]
    [Trait("Category", "Slow")]
    public void A_correct_answer_passes(Type answer)
    {
        using var report = new StringWriter();
        Assert.True(Examine(FactoryOf(answer), report), report.ToString());
        Assert.Equal(answer == typeof(RefusesByThrowing), report.ToString().Contains("has thrown an exception"));
    }

    [Theory]
    [InlineData(typeof(ReadsRepeatedPromises))]
    [InlineData(typeof(RepeatsMessages))]
    [InlineData(typeof(SendsRefusals))]
    [InlineData(typeof(CollectsInFields))]
    [InlineData(typeof(KeepsBallotsApart))]
    [InlineData(typeof(HasEndlessStates))]
    [InlineData(typeof(UsesTheLibrary))]
    [Trait("Category", "Long")]
    public void A_correct_answer_of_another_form_passes(Type answer) => A_correct_answer_passes(answer);

    [Theory]
    [InlineData(typeof(IgnoresReportedValues))]
    [InlineData(typeof(BreaksPromise))]
    [InlineData(typeof(PromisesEveryBallot))]
    [InlineData(typeof(KeepsOldPromises))]
    [InlineData(typeof(CountsOtherBallots))]
    [InlineData(typeof(CountsMessages))]
    [InlineData(typeof(AdoptsLastValue))]
    [InlineData(typeof(ComparesOnlyRounds))]
    [InlineData(typeof(AcceptsWithoutPromising))]
    [InlineData(typeof(KeepsFirstBallotOfValue))]
    [InlineData(typeof(ReportsPromiseAsAccepted))]
    [InlineData(typeof(CollectsAfterAccept))]
    [InlineData(typeof(CollectsAfterCrash))]
    [InlineData(typeof(ReusesBallotAfterCrash))]
    [InlineData(typeof(KeepsPromiseInMemory))]
    [Trait("Category", "Slow")]
    public void An_unsafe_answer_chooses_two_values(Type answer) =>
        Assert.Contains("wrong. Two values are chosen", Refute(FactoryOf(answer)));

    [Theory]
    [InlineData(typeof(NeverAccepts))]
    [InlineData(typeof(WaitsForAllAcceptors))]
    [InlineData(typeof(NeedsTheLastAcceptor))]
    [InlineData(typeof(AcceptsOnlyOnce))]
    [InlineData(typeof(AcceptsOnlyOneValue))]
    [InlineData(typeof(RefusesThePromisedBallot))]
    [InlineData(typeof(NeverRaisesItsBallot))]
    [InlineData(typeof(GivesUpAfterCrash))]
    [InlineData(typeof(ProposesAConstant))]
    [InlineData(typeof(ThrowsAtEmptyPromise))]
    [Trait("Category", "Slow")]
    public void A_stalling_answer_makes_no_progress(Type answer) =>
        Assert.Contains("wrong. There is no progress with a sound majority.", Refute(FactoryOf(answer)));

    [Fact]
    [Trait("Category", "Slow")]
    public void A_report_names_the_step_that_throws() =>
        Assert.Contains("ThrowsAtEmptyPromise.OnPromise", Refute(() => new ThrowsAtEmptyPromise()));

    [Fact]
    public void A_message_arrives_only_after_it_was_sent()
    {
        var run = new Run(Level.All[0], () => new Solution());
        var prepare = run.Apply(new Attempt(0))[0];
        var promise = Assert.Single(run.Apply(prepare));

        Assert.Equal([new Attempt(0), prepare], run.Replay([new Attempt(0), promise, prepare]).Steps);
    }

    [Fact]
    public void Memory_that_outlives_a_run_gives_no_counter_example()
    {
        HashSet<(NodeId, Prepare)> shared = [];
        var report = Refute(() => new AnswersOnce(shared));
        Assert.Contains("undecided", report);
        Assert.DoesNotContain("wrong", report);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_method_that_does_not_return_is_named()
    {
        var release = new TaskCompletionSource();
        var report = new StringWriter();
        var watchdog = new Watchdog(patience: TimeSpan.FromSeconds(5));

        var hasPassed = watchdog.Examine(() => new WaitsInOnPromise(release.Task), report);
        var text = report.ToString();
        release.SetResult();

        Assert.False(hasPassed);
        Assert.StartsWith("undecided. OnPromise has not returned", text, StringComparison.Ordinal);
    }

    private static Func<IRoles> FactoryOf(Type answer) => () => (IRoles)Activator.CreateInstance(answer)!;

    private static bool Examine(Func<IRoles> createRoles, TextWriter report) =>
        new Watchdog(patience: TimeSpan.FromMinutes(1)).Examine(createRoles, report);

    private static string Refute(Func<IRoles> createRoles)
    {
        using var report = new StringWriter();
        Assert.False(Examine(createRoles, report), report.ToString());
        return report.ToString();
    }

    private sealed class WaitsInOnPromise(Task released) : Answer
    {
        public override Accept? OnPromise(Configuration cluster, ref ProposerState state, Promise promise)
        {
            released.Wait();
            return null;
        }
    }

    private sealed class AnswersOnce(HashSet<(NodeId, Prepare)> answered) : Answer
    {
        public override Promise? OnPrepare(NodeId self, ref AcceptorState state, Prepare prepare)
        {
            if (!answered.Add((self, prepare)))
            {
                return null;
            }
            return base.OnPrepare(self, ref state, prepare);
        }
    }
}
