using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Synod.Testing;

/// <summary>
/// A name server on loopback for one service. Each name has the addresses of its instances, and their SRV records
/// point to <c>N.target</c>.
/// </summary>
internal sealed class TestNameServer : IDisposable
{
    private const int HeaderBytes = 12;
    private const ushort TypeA = 1;
    private const ushort TypeAaaa = 28;
    private const ushort TypeSrv = 33;

    private readonly UdpClient _socket;

    public TestNameServer(IPEndPoint? address = null)
    {
        _socket = new(address ?? new IPEndPoint(IPAddress.Loopback, 0));
        _ = ServeAsync();
    }

    /// <summary>The number of an SRV target for which the server fails.</summary>
    public int? FailingTarget { get; set; }

    /// <summary>The time that each answer takes.</summary>
    public TimeSpan Delay { get; init; }

    public EndPoint Address => _socket.Client.LocalEndPoint!;

    /// <summary>Without instances the name does not exist. Null makes the server fail.</summary>
    public IReadOnlyList<IPEndPoint>? Instances { get; set; } = [];

    public void Dispose() => _socket.Dispose();

    private static byte[] Number(int value) => [(byte)(value >> 8), (byte)value];

    private static byte[] Label(string text) => [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                var question = await _socket.ReceiveAsync();
                await Task.Delay(Delay);
                await _socket.SendAsync(Answer(question.Buffer), question.RemoteEndPoint);
            }
        }
        catch (Exception e) when (e is ObjectDisposedException or SocketException)
        {
            // The test has ended.
        }
    }

    private byte[] Answer(byte[] question)
    {
        var (all, nameEnd) = (Instances, Array.IndexOf(question, (byte)0, HeaderBytes) + 1);
        var type = BinaryPrimitives.ReadUInt16BigEndian(question.AsSpan(nameEnd));
        var isTarget = int.TryParse(question.AsSpan(HeaderBytes + 1, question[HeaderBytes]), out var index);
        all = isTarget && index == FailingTarget ? null : all;
        var named = isTarget ? all?.Skip(index).Take(1) : all;
        var records = (named ?? [])
            .Select((instance, place) => type == TypeSrv
                ? [0, 0, 0, 0, .. Number(instance.Port), .. Label($"{place}"), .. Label("target"), 0]
                : instance.Address.GetAddressBytes())
            .Where(data => type == TypeSrv || (type, data.Length) is (TypeA, 4) or (TypeAaaa, 16)).ToList();
        var code = all is null ? 2 : all.Count == 0 ? 3 : 0;
        return
        [
            .. question[..2], 0x85, (byte)(0x80 | code), .. Number(1), .. Number(records.Count), 0, 0, 0, 0,
            .. question[HeaderBytes..(nameEnd + 4)],
            .. records.SelectMany(IEnumerable<byte> (data) =>
                [0xc0, HeaderBytes, .. Number(type), .. Number(1), 0, 0, 0, 1, .. Number(data.Length), .. data]),
        ];
    }
}
