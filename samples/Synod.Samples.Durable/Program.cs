using Synod.Paxos;
using Synod.Paxos.Essential;
using Synod.Paxos.Practical;
using Synod.Storage.Disks;
using Synod.Storage.Durable;

// A member of single-decree Paxos whose state survives the process. Run it twice with the same directory. The second
// process knows the promises of the first one, and never uses one of its ballots again.

var directory = args.Length > 0 ? args[0] : Path.Combine(Path.GetTempPath(), "synod-durable-sample");
Directory.CreateDirectory(directory);
using var locked = new LockedDirectory(directory); // a second process at the same time is refused
using var disk = locked.OpenDisk();
var store = new AlternatingStore(disk, "member");
var cluster = Configuration.OfMajority(3);
var member = new Member(new NodeId(1), 1, cluster, Load(store));
Console.WriteLine($"promised {member.State.Acceptor.Promised}, used up to {member.State.Mark.Ballot}");

// Another node asks for a promise. The outbox holds the answer until its record is on disk.
var outbox = new Outbox<MemberState, Promise>(member.State);
var asked = member.State.Acceptor.Promised.NextFor(new NodeId(2), 1);
var answer = member.Step(new Prepare(asked));
outbox.Add(answer.Reply!.Value);
while (outbox.TryBeginWrite(out var record))
{
    store.Save(BytesOf(record), wait: () => Thread.Yield());
    outbox.Written();
}
while (outbox.TryTake(out var promise))
{
    Console.WriteLine($"promised {promise.Ballot} to {promise.Ballot.Node}; the promise is on disk");
}
return 0;

static MemberState Load(AlternatingStore store)
{
    if (store.State is not { } bytes)
    {
        return default; // never saved: a new member
    }
    var reader = new StateReader(bytes);
    return MemberState.Read(ref reader);
}

static byte[] BytesOf(MemberState state)
{
    var writer = new StateWriter();
    state.Write(writer);
    return writer.Written.ToArray();
}
