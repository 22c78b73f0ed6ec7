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

        int Add(RegisterProposer proposer, BallotCounter ballots, int number, int[] reachable)
        {
            while (proposer.Phase != ProposerPhase.Prepared)           // not after another change of this node
            {
                var prepare = proposer.Prepare(ballots.Next(proposer.HighestRefusal)); // ballots.Mark is on disk
                foreach (var i in reachable)
                {
                    var answer = disks[i].Step(cluster.Voters[i], prepare, out disks[i]);
                    proposer.Step(answer);
                }
            }
            var current = proposer.Value is { } value ? BitConverter.ToInt32(value.Span) : 0;
            var sum = current + number;
            var accept = proposer.Propose(new Value(BitConverter.GetBytes(sum)), next: ballots.Next());
            var isChosen = false;
            foreach (var i in reachable)
            {
                var answer = disks[i].Step(cluster.Voters[i], accept, out disks[i]);
                var progress = proposer.Step(answer);
                if (progress == Progress.Chosen)
                {
                    isChosen = true;
                }
            }
            Check.That(isChosen); // otherwise: proposer.Abandon(), and the result is unknown
            return sum;
        }

        var first = new RegisterProposer(cluster);
        var firstBallots = new BallotCounter(new NodeId(1), 1, mark: 0);
        Add(first, firstBallots, 5, reachable: [0, 1]);
        Add(first, firstBallots, 1, reachable: [0, 1]); // one round trip: the ballot was prepared

        var second = new RegisterProposer(cluster);
        var secondBallots = new BallotCounter(new NodeId(2), 1, mark: 0);
        var total = Add(second, secondBallots, 10, reachable: [1, 2]); // any node, at any time
        Check.That(total == 16);

        // A read without a write: a quorum holds the value with the highest ballot, so it is chosen.
        var reader = new RegisterReader(cluster);
        var afterOne = reader.Step(disks[1].Report(cluster.Voters[1]));
        var afterTwo = reader.Step(disks[2].Report(cluster.Voters[2]));
        Check.That(afterOne == ReadProgress.None && afterTwo == ReadProgress.Known);
        Check.That(BitConverter.ToInt32(reader.Value!.Value.Span) == 16);
        // end of page
    }
}
