using Synod.Paxos.Essential;

namespace Synod.Paxos.Tests.Pages;

/// <summary>
/// Examples of the algorithms. The lines between "page:" and "end of page" are the code of that page. A repository
/// test compares the two; here the examples run.
/// </summary>
public class EssentialPages
{
    [Fact]
    public void An_acceptor_keeps_its_promise()
    {
        // page: promise
        var acceptor = new Acceptor(new NodeId(1), durable: default);
        var older = new Ballot(Round: 1, new NodeId(2), Incarnation: 1);
        var newer = older.NextFor(new NodeId(3), incarnation: 1);

        var promise = acceptor.Step(new Prepare(newer)); // You store its record, then send it.
        var vote = acceptor.Step(new Accept(older, Value.FromText("late")));
        Check.That(vote is null); // The acceptor keeps its promise.
        // end of page
        Assert.Equal(newer, promise?.Record.Promised);
    }

    [Fact]
    public void Basic_paxos_chooses_a_value_and_a_later_proposer_finds_it()
    {
        // page: basic-paxos
        var cluster = Configuration.OfMajority(3);
        var acceptors = cluster.Voters.Select(voter => new Acceptor(voter, default)).ToArray();
        var learner = new Learner(cluster);

        void Run(Proposer proposer, params Acceptor[] reachable)
        {
            var begun = proposer.Prepare();
            begun.TryRelease(begun.Record, out var prepare);          // its mark is on disk
            Accept? accept = null;
            foreach (var acceptor in reachable)
            {
                var result = acceptor.Step(prepare);
                if (result is { } answer)
                {
                    answer.TryRelease(answer.Record, out var promise); // the promise is on disk
                    var proposal = proposer.Step(promise);
                    accept ??= proposal;
                }
            }
            if (accept is null)
            {
                return; // no quorum has promised
            }
            foreach (var acceptor in reachable)
            {
                var result = acceptor.Step(accept.Value);
                if (result is { } answer)
                {
                    answer.TryRelease(answer.Record, out var accepted); // the acceptance is on disk
                    learner.Step(accepted);
                }
            }
        }

        var first = new Proposer(new NodeId(11), 1, cluster, default);
        first.Propose(Value.FromText("red"));
        Run(first, acceptors[0], acceptors[1]);
        Check.That(learner.Chosen == Value.FromText("red"));

        var second = new Proposer(new NodeId(12), 1, cluster, default);
        second.Propose(Value.FromText("blue"));
        Run(second, acceptors[1], acceptors[2]);
        Check.That(acceptors[2].State.AcceptedValue == Value.FromText("red")); // it found red
        // end of page
    }

    [Fact]
    public void Flexible_quorums_meet_or_are_refused()
    {
        // page: flexible-quorums
        var fewAcceptances = QuorumSystem.Flexible(voters: 4, phase1Size: 3, phase2Size: 2);
        Check.That(fewAcceptances.IsPhase2Quorum(MemberSet.First(2)));
        Check.That(!fewAcceptances.IsPhase1Quorum(MemberSet.First(2)));

        var grid = QuorumSystem.Grid(rows: 3, columns: 3);        // nine voters, quorums of three
        Check.That(grid.Phase1Size == 3 && grid.Phase2Size == 3);

        var heavy = QuorumSystem.Weighted([3, 1, 1, 1, 1], phase1Weight: 4, phase2Weight: 4);
        Check.That(heavy.IsPhase2Quorum(new MemberSet(0b00011))); // the heavy one and any other

        try
        {
            QuorumSystem.Flexible(voters: 4, phase1Size: 2, phase2Size: 2);
            Check.Fail("two quorums of two among four can miss each other");
        }
        catch (ArgumentException refusal)
        {
            Check.That(refusal.Message.Contains("{0,1} and phase-2 quorum {2,3}", StringComparison.Ordinal));
        }
        // end of page
    }
}
