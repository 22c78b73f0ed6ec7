using System.Net;
using Synod.ZooKeeper.Clients;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Sessions;
using static Synod.Api.ZooKeeper.Monitoring.FourLetterWords;

namespace Synod.Api.ZooKeeper.Monitoring;

/// <summary>What <c>stat</c> and <c>cons</c> show of a connection. The apply actor writes and reads it.</summary>
internal sealed class ConnectionFigures(EndPoint? address, Traffic total)
{
    private readonly long _establishedAt = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
    private OpCode _lastOp = OpCode.CreateSession;
    private int _lastXid;
    private long _lastZxid;
    private long _repliedAt;

    public Traffic Traffic { get; } = new(total);

    /// <summary>The requests without a reply. The first packet is the handshake or a word.</summary>
    public long Outstanding => Math.Max(0, Traffic.Received - 1 - Traffic.Latency.Count);

    public void CountSent(ReadOnlySpan<byte> frames)
    {
        var count = 0;
        for (var reader = new JuteReader(frames); !reader.Rest.IsEmpty; count++)
        {
            Traffic.ReplyBytes.Add(reader.Buffer().Length);
        }
        Traffic.CountSent(count);
    }

    public void Ended(in Request request)
    {
        _lastOp = request.Op is OpCode.Auth or OpCode.Sasl ? _lastOp : request.Op;
        _lastXid = request.Xid >= 0 ? request.Xid : _lastXid;
    }

    public void Flushed(long zxid) => (_lastZxid, _repliedAt) = (zxid, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());

    /// <param name="session">Null for the short line.</param>
    /// <param name="isReading">Whether the connection takes further requests.</param>
    public string LineOf(Session? session, bool isReading)
    {
        // Tools expect an IP address, and one of IPv6 without brackets or a scope.
        var from = address as IPEndPoint ?? new IPEndPoint(IPAddress.Any, 0);
        var host = from.Address.IsIPv4MappedToIPv6 ? from.Address.MapToIPv4() : new(from.Address.GetAddressBytes());
        var latency = Traffic.Latency;
        var details = session is null ? ""
            : Invariant($",sid=0x{session.Id:x},lop={NameOf(_lastOp)},est={_establishedAt},to={session.Timeout}")
                + Invariant($",lcxid=0x{_lastXid:x},lzxid=0x{_lastZxid:x},lresp={_repliedAt},llat={latency.Last}")
                + Invariant($",minlat={latency.Min},avglat={(long)latency.Mean},maxlat={latency.Max}");
        return Invariant($" /{host}:{from.Port}[{(isReading ? 1 : 0)}]")
            + Invariant($"(queued={Outstanding},recved={Traffic.Received},sent={Traffic.Sent}{details})");
    }

    private static string NameOf(OpCode op) => op switch
    {
        _ when op.IsCreate() => "CREA",
        OpCode.CreateSession => "SESS",
        OpCode.CloseSession => "CLOS",
        OpCode.Ping => "PING",
        OpCode.Delete => "DELE",
        OpCode.Exists => "EXIS",
        OpCode.GetData => "GETD",
        OpCode.SetData => "SETD",
        OpCode.GetAcl => "GETA",
        OpCode.SetAcl => "SETA",
        OpCode.GetChildren or OpCode.GetChildren2 => "GETC",
        OpCode.GetAllChildrenNumber => "GETACN",
        OpCode.GetEphemerals => "GETE",
        OpCode.Sync => "SYNC",
        OpCode.Check => "CHEC",
        OpCode.Multi => "MULT",
        OpCode.MultiRead => "MLTR",
        OpCode.AddWatch => "ADDW",
        OpCode.SetWatches or OpCode.SetWatches2 => "SETW",
        OpCode.CheckWatches => "CHKW",
        OpCode.RemoveWatches => "REMW",
        OpCode.WhoAmI => "HOMI",
        _ => "NA",
    };
}
