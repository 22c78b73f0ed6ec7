using Synod.Contracts;
using Synod.Node.Machines;

namespace Synod.Node.Stores.Registers.Relay;

/// <summary>Runs the relay on its own thread, so that many subscribers cannot delay the registers.</summary>
internal sealed class RelayHost : IDisposable
{
    /// <summary>Room for what two peers can have on their way.</summary>
    private const long ShareBytesMin = 4 << 20;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly IActor _thread;

    /// <param name="context">The node.</param>
    /// <param name="links">The links of the registers. These must use <see cref="Links"/> instead.</param>
    /// <param name="isServing">Whether the registers take requests.</param>
    public RelayHost(StoreContext context, IPeers links, Func<bool> isServing)
    {
        var board = context.Board;
        Clients = new ClientService(context, () => Relay!.View);
        _thread = context.Machine.CreateActor("relay", now => Relay!.Turn(now), context.Fault.ActorFailed);
        Links = new RelayLinks(
            links, _thread.Wake,
            context.Limits.Ledger.Claim("registers", "messages", RelayLinks.BytesMax, ShareBytesMin));
        Relay = new MemberRelay(
            new RelayEnvironment(
                context.Directory.Record.Node, context.Machine.NextRandom(),
                context.Settings.ElectionTimeout, () => board.List?.Voters.Voters ?? [],
                node => board.List?.Find(node) is not null, isServing, _thread.Wake)
            {
                Advice = () => Clients.Advice,
            },
            Links);
    }

    public ClientService Clients { get; }

    public RelayLinks Links { get; }

    public MemberRelay Relay { get; }

    public void Start() => _thread.Start();

    public void Dispose()
    {
        if (_thread.Stop(StopTimeout))
        {
            Relay.Stop();
        }
        _thread.Dispose();
    }
}
