using Synod.Fuzz.Nodes;
using Synod.Node.Stores.Registers.Calls;
using Synod.Paxos;
using Synod.Registers.Queues;
using Synod.Registers.Values;

namespace Synod.Fuzz.Peers;

/// <summary>The packets with which a member without a vote uses the registers of a voter.</summary>
internal sealed class RegisterCallsTarget : FuzzTarget
{
    private const int PacketsMax = 16;

    /// <summary>The voter's number for its first link.</summary>
    private const ulong Session = 1;

    private static readonly NodeId Learner = new(2);

    public override string Name => "register-calls";

    public override string[] Assemblies => ["Synod.Node", "Synod.Registers"];

    public override IEnumerable<byte[]> Seeds()
    {
        var key = "key"u8.ToArray();
        foreach (var operation in Enum.GetValues<ValueOperation>())
        {
            var change = new ValueChange(operation)
            {
                TimeToLive = TimeSpan.FromSeconds(1),
                Contender = new Contender(7, TimeSpan.FromMilliseconds(30)),
            };
            var first = new ValueChange(change.IsOfLock ? ValueOperation.Lock : ValueOperation.Put);
            CallPacket[] packets =
            [
                new(CallStep.Search), new(CallStep.Offer, Session),
                new(CallStep.Request, Session, 1, key, first.Encode("a"u8)),
                new(CallStep.Request, Session, 2, key, change.Encode("a"u8)),
                new(CallStep.Request, Session, 3, key),
                new(CallStep.Answer, 0, 1, Data: new ValueAnswer(ValueStatus.Done, 5, key).Encode()),
            ];
            yield return Parts.Join(packets.Select(static packet => packet.Encode().ToArray()));
        }
    }

    protected override bool Run(byte[] input)
    {
        var voter = new RegistersNode(1, members: 1, ValueChanges.Instance);
        var links = new CallLinks(voter, () => voter.Node, StandingTime.Instance, seed: 0);
        List<ulong> answered = [];
        voter.Sent = (_, frame) =>
        {
            if (CallPacket.Read(frame) is { Step: CallStep.Answer } answer)
            {
                answered.Add(answer.Ticket);
            }
        };
        voter.RunUntil(() => voter.Node.IsServing, "the registers");
        voter.SetLink(Learner, isUp: true);
        foreach (var packet in Parts.Split(input, PacketsMax))
        {
            voter.Receive(Learner, packet);
            while (links.TryTakeEvent(out _))
            {
                // The other packets have their own target.
            }
            voter.Step(TimeSpan.FromMilliseconds(10));
        }
        Require(answered.Distinct().Count() == answered.Count, "a request was executed twice");
        return answered.Count > 0 && !voter.HasRefused;
    }
}
