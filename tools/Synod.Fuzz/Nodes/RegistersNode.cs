using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Storage;
using Synod.Storage.Memory;

namespace Synod.Fuzz.Nodes;

/// <summary>A member of a set of registers.</summary>
internal sealed class RegistersNode : SteppedNode
{
    public RegistersNode(
        uint number, int members, IChangeFunction function, Action? wake = null, Action<RegisterFiles>? restore = null)
        : base(number)
    {
        var options = new RegisterOptions
        {
            KeyBytesMax = 2 << 10,
            ChangeBytesMax = 32 << 10,
            PayloadBytesMax = 24 << 10,
            OutcomeBytesMax = 24 << 10,
            RemoveAfter = TimeSpan.FromMilliseconds(100),
            CatchUpEvery = members > 1 ? TimeSpan.FromSeconds(1) : null,
        };
        Node = new RegisterNode(
            options, function, new RegisterEnvironment(Self, Journal, this, number, wake ?? Wake, wake ?? Wake));
        var files = new MemoryDirectory("");
        restore?.Invoke(new RegisterFiles(Journal, files.OpenDisk, () => Now));
        var disk = files.OpenDisk();
        var opening = Node.OpenJournal(disk, new MemoryDirectory("").OpenDisk());
        while (!opening.Step())
        {
        }
        Node.Start(opening, disk);
        Node.Configure(Configuration.OfMajority(members));
    }

    public RegisterNode Node { get; }

    protected override string? Fault => Node.Fault;

    protected override Instant Turn() => Instant.Min(Node.Turn(Now), Node.JournalTurn(Now));
}
