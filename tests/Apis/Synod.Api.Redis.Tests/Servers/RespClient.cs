using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Synod.Api.Redis.Tests.Servers;

/// <summary>Sends commands byte by byte as given, and shows answers as text, with their types.</summary>
internal sealed class RespClient : IDisposable
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(60);

    private readonly TcpClient _client;
    private readonly BufferedStream _stream;

    public RespClient(int port, string host = "127.0.0.1")
    {
        _client = new TcpClient(host, port) { ReceiveTimeout = (int)AnswerTimeout.TotalMilliseconds };
        _client.SendTimeout = _client.ReceiveTimeout;
        _stream = new BufferedStream(_client.GetStream());
    }

    /// <summary>Sends a command of words between spaces and reads its answer.</summary>
    public string Ask(string command) => Ask(command.Split(' '));

    /// <summary>Sends a command and reads its answer.</summary>
    public string Ask(params string[] arguments)
    {
        Send(arguments);
        return Read();
    }

    /// <summary>Sends a command.</summary>
    public void Send(params string[] arguments) => Send(Encode(arguments));

    /// <summary>Sends bytes.</summary>
    public void Send(ReadOnlySpan<byte> bytes)
    {
        _stream.Write(bytes);
        _stream.Flush();
    }

    /// <summary>The bytes of a command; each character of an argument is one byte.</summary>
    public static byte[] Encode(params string[] arguments) => Encoding.Latin1.GetBytes(
        $"*{arguments.Length}\r\n" + string.Concat(arguments.Select(text => $"${text.Length}\r\n{text}\r\n")));

    /// <summary>Reads an answer: <c>"text"</c>, <c>12</c>, <c>[a, b]</c>, <c>nil</c>, <c>-ERR ...</c>.</summary>
    public string Read()
    {
        var line = ReadLine();
        var rest = line[1..];
        return line[0] switch
        {
            '+' or '-' => line,
            ':' => rest,
            ',' => rest + "d",
            '#' or '(' => line,
            '_' => "nil",
            '$' or '=' => ReadBulk(Number(rest)),
            '*' => "[" + ReadMany(Number(rest)) + "]",
            '~' => "~[" + ReadMany(Number(rest)) + "]",
            '>' => ">[" + ReadMany(Number(rest)) + "]",
            '%' => "{" + ReadMany(2 * Number(rest)) + "}",
            _ => throw new InvalidDataException($"an answer begins with '{line}'"),
        };
    }

    /// <summary>Whether the server has closed the connection.</summary>
    public bool IsAtEnd() => _stream.ReadByte() < 0;

    public void Dispose()
    {
        _stream.Dispose();
        _client.Dispose();
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private string ReadMany(int count) => count < 0
        ? "nil"
        : string.Join(", ", Enumerable.Range(0, count).Select(_ => Read()));

    private string ReadBulk(int length)
    {
        if (length < 0)
        {
            return "nil";
        }
        var bytes = new byte[length + 2];
        _stream.ReadExactly(bytes);
        return $"\"{Encoding.Latin1.GetString(bytes, 0, length)}\"";
    }

    private string ReadLine()
    {
        var line = new StringBuilder();
        while (true)
        {
            var next = _stream.ReadByte();
            if (next < 0)
            {
                throw new EndOfStreamException("the server has closed the connection");
            }
            if (next == '\n')
            {
                return line.ToString(0, line.Length - 1);
            }
            line.Append((char)next);
        }
    }
}
