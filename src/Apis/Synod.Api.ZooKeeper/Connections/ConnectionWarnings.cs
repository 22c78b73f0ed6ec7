using System.Net;
using Synod.Hosting.Serving;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Protocol;

namespace Synod.Api.ZooKeeper.Connections;

/// <summary>Logs each kind of refusal once for a connection. Clients report only a code, or nothing.</summary>
internal sealed class ConnectionWarnings(ClientLog log, EndPoint? address)
{
    private readonly HashSet<ErrorCode> _logged = [];

    public void LongReply(int bytes)
    {
        if (_logged.Add(ErrorCode.Ok))
        {
            log.Warn(address, $"gets a reply of {bytes} bytes. It disconnects unless its jute.maxbuffer is above that");
        }
    }

    public void Ended(OpCode op, ErrorCode error, string? problem)
    {
        // The reply to SASL only lacks its token.
        error = op == OpCode.Sasl ? ErrorCode.AuthFailed : error;
        var cause = error switch
        {
            ErrorCode.AuthFailed when op == OpCode.Sasl =>
                "SASL is not supported. Remove its JAAS settings, and use a certificate or the scheme digest",
            ErrorCode.Unimplemented when op.IsWrite() =>
                "quotas are not supported, so no node can be created below /zookeeper/quota",
            ErrorCode.ReconfigDisabled => "reconfig is not supported. Use synod member",
            ErrorCode.Marshalling =>
                $"its {op} is malformed, needs too much work, or has a reply above {ReadRunner.ReplyBytesMax} bytes. "
                + "Split a long multi",
            ErrorCode.QuotaExceeded =>
                $"its {op} exceeds the memory for the tree or for watches. Delete nodes, or give the members more "
                + "memory",
            _ => problem,
        };
        if (cause is not null && _logged.Add(error))
        {
            log.Warn(address, $"is refused: {cause}");
        }
    }
}
