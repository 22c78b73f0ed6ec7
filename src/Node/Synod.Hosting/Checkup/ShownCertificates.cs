using Synod.Node.Checkup;
using Synod.Transport.Tls;

namespace Synod.Hosting.Checkup;

/// <summary>
/// Remembers the latest certificate that each client has shown since the start of this node, and the earliest one that
/// is still connected. Any thread may use it.
/// </summary>
internal sealed class ShownCertificates
{
    private const int NamesMax = 1024;

    /// <summary>A client that has not returned with a new certificate in this time is gone.</summary>
    private static readonly TimeSpan KeptAfterEnd = TimeSpan.FromDays(7);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (DateTimeOffset End, ulong[] Ids)> _latest = [];
    private ClientCertificate[] _connected = [];

    public List<ClientCertificate> Read()
    {
        lock (_gate)
        {
            var others = _latest.Select(static each => new ClientCertificate(each.Key, each.Value.End, true))
                .Except(_connected).Select(static each => each with { IsConnected = false });
            return [.. _connected, .. others];
        }
    }

    public void Note(TlsConnection connection)
    {
        lock (_gate)
        {
            if (connection.CommonName is not { } name || _latest.GetValueOrDefault(name).End > connection.End)
            {
                return;
            }
            _latest[name] = (connection.End, connection.Ids);
            if (_latest.Count > NamesMax)
            {
                _latest.Remove(_latest.MaxBy(static each => each.Value.End).Key);
            }
        }
    }

    /// <param name="open">The open connections.</param>
    /// <param name="hasLostAccess">Whether a name or one of the ids of its chain no longer admits a client.</param>
    /// <param name="now">The time of day.</param>
    public void Sample(IEnumerable<TlsConnection> open, Func<string, ulong[], bool> hasLostAccess, DateTimeOffset now)
    {
        ClientCertificate[] connected =
        [
            .. from connection in open
               where connection.CommonName is { } name && !hasLostAccess(name, connection.Ids)
               group connection.End by connection.CommonName! into same
               select new ClientCertificate(same.Key, same.Min(), IsConnected: true),
        ];
        lock (_gate)
        {
            _connected = connected;
            foreach (var (name, (end, ids)) in _latest)
            {
                if (now - end > KeptAfterEnd || hasLostAccess(name, ids))
                {
                    _latest.Remove(name);
                }
            }
        }
    }
}
