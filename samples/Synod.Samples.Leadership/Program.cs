using Synod.Paxos;
using Synod.Paxos.Essential;
using Synod.Paxos.External;

// Leadership for a host that has its own failure detector, such as an operator, a cluster manager or a lease. Here a
// set of reachable members plays that part. The failure detector may be wrong. Then two members believe for a while
// that they lead, and the acceptors obey only the one with the higher ballot.

var cluster = Configuration.OfMajority(3);
var members = cluster.Voters.Select(self => new Member(self, 1, cluster, default)).ToArray();
var reachable = new SortedSet<int> { 0, 1, 2 };

// Called when the set of reachable members changes. The first reachable member should lead.
void ElectAgain(string why)
{
    var candidate = members[reachable.Min];
    Console.WriteLine($"{why}: {candidate.Self} tries");
    var begun = candidate.Prepare()!.Value;
    begun.TryRelease(candidate.State, out var prepare); // a real host writes begun.Record before
    Proclamation? won = null;
    foreach (var place in reachable)
    {
        var answer = members[place].Step(prepare);
        if (answer.Reply is { } reply)
        {
            reply.TryRelease(members[place].State, out var promise);
            var result = candidate.Step(promise);
            won ??= result.Proclamation;
        }
        else if (answer.Nack is { } nack)
        {
            candidate.Step(nack); // the next ballot will be above the promised one
        }
    }
    if (won is { } proclamation)
    {
        foreach (var place in reachable)
        {
            members[place].Step(proclamation);
        }
    }
    PrintLeaders();
}

void PrintLeaders()
{
    foreach (var member in members)
    {
        var belief = member.IsLeader ? ", believes that it leads" : "";
        Console.WriteLine($"  {member.Self} follows {member.Leader}{belief}");
    }
}

ElectAgain("all are up");
reachable.Remove(0);
ElectAgain("n1 is cut off");

// n1 does not know the new leader and proposes under its old ballot. All acceptors refuse, and n1 steps down.
var late = members[0].Propose(Value.FromText("late"))!.Value;
reachable.Add(0);
Console.WriteLine($"n1 is back and proposes under {late.Ballot}");
foreach (var place in new[] { 1, 2 })
{
    var answer = members[place].Step(late);
    Check.That(answer.Reply is null);
    members[0].Step(answer.Nack!.Value);
}
PrintLeaders();
return members.Count(member => member.IsLeader) == 1 && members[1].IsLeader ? 0 : 1;
