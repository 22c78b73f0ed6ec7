using Synod.Paxos.Registers;

namespace Synod.Paxos.Tests.Pages;

/// <summary>The example of docs/learn-paxos/caspaxos.md; see <see cref="EssentialPages"/>.</summary>
public class RegisterPages
{
    [Fact]
    public void Two_nodes_change_one_counter()
    {
        // page: caspaxos
        // Two nodes change one counter. Each acceptor holds a RegisterState; here an array stands for their disks.
        var cluster = Configuration.OfMajority(3);
        var disks = new RegisterState[3];

        int Add(RegisterProposer proposer, BallotCounter ballots, int number, params int[] reachable)
        {
            while (proposer.Phase != ProposerPhase.Prepared)           // not after another change of this node
            {
                var prepare = proposer.Prepare(ballots.Next(proposer.HighestRefusal)); // ballots.Mark is on disk
                foreach (var i in reachable)
                {
                    proposer.Step(disks[i].Step(cluster.Voters[i], prepare, out disks[i]));
                }
            }
            var sum = number + (proposer.Value is { } value ? BitConverter.ToInt32(value.Span) : 0);
            var accept = proposer.Propose(new Value(BitConverter.GetBytes(sum)), next: ballots.Next());
            var isChosen = false;
            foreach (var i in reachable)
            {
                isChosen |= proposer.Step(disks[i].Step(cluster.Voters[i], accept, out disks[i])) == Progress.Chosen;
            }
            Check.That(isChosen); // otherwise: proposer.Abandon(), and the result is unknown
            return sum;
        }

        var (first, firstBallots) = (new RegisterProposer(cluster), new BallotCounter(new NodeId(1), 1, mark: 0));
        var (second, secondBallots) = (new RegisterProposer(cluster), new BallotCounter(new NodeId(2), 1, mark: 0));
        Check.That(Add(first, firstBallots, 5, 0, 1) == 5);
        Check.That(Add(first, firstBallots, 1, 0, 1) == 6);            // one round trip: the ballot was prepared
        Check.That(Add(second, secondBallots, 10, 1, 2) == 16);        // any node, at any time

        // A read without a write: a quorum holds the value with the highest ballot, so it is chosen.
        var reader = new RegisterReader(cluster);
        Check.That(reader.Step(disks[1].Report(cluster.Voters[1])) == ReadProgress.None);
        Check.That(reader.Step(disks[2].Report(cluster.Voters[2])) == ReadProgress.Known);
        Check.That(BitConverter.ToInt32(reader.Value!.Value.Span) == 16);
        // end of page
    }
}
