using Synod.Node.Stores.Registers.Relay;
using Synod.Paxos;

namespace Synod.Api.Redis.Members;

/// <summary>The relay of an API that is not part of a hosted node. It has no other members.</summary>
internal sealed class LocalRelay : IMemberRelay
{
    private static readonly NodeId Self = new(1);

    private readonly Lock _gate = new();
    private IRelayReceiver? _receiver;

    public RelayView View { get; private set; } = ViewOf("");

    public void Attach(IRelayReceiver receiver, string note) => (_receiver, View) = (receiver, ViewOf(note));

    public Task<RelayResult> SendAsync(ReadOnlyMemory<byte> message, bool isTracked)
    {
        lock (_gate)
        {
            return Task.FromResult(new RelayResult(WasSent: true, HasMajority: true, [_receiver!.Receive(message)]));
        }
    }

    private static RelayView ViewOf(string note) =>
        new(Self, [new RelayMember(Self, IsServing: true, note)], Voters: 1, HasMajority: true, HasOlderMember: false);
}
