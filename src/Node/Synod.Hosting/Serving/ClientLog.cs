using System.Net;
using Microsoft.Extensions.Logging;
using Synod.Node.Logging;

namespace Synod.Hosting.Serving;

/// <summary>Logs the troubles of clients. They reconnect without a pause, so the lines are limited.</summary>
internal sealed partial class ClientLog(string protocol, ILogger log)
{
    private const int LinesPerSecondMax = 20;

    private readonly Lock _gate = new();
    private long _second;
    private int _lines;

    /// <summary>Makes a client's name safe for a log line.</summary>
    public static string Name(string name) => LogText.Of(name);

    /// <summary>Makes a sentence safe for a log line, although it can contain a client's text.</summary>
    public static string Sentence(string text) => LogText.Sentence(text);

    public void Warn(EndPoint? client, string trouble)
    {
        lock (_gate)
        {
            var second = Environment.TickCount64 / 1000;
            (_second, _lines) = (second, second == _second ? _lines + 1 : 1);
            if (_lines > LinesPerSecondMax)
            {
                return;
            }
        }
        // The caller can be an actor or the thread for socket events, and a logger can block.
        _ = Task.Run(() => Trouble(log, protocol, client, LogText.Sentence(trouble)));
    }

    [LoggerMessage(LogLevel.Warning, "The {Protocol} client at {Address} {Trouble}")]
    private static partial void Trouble(ILogger log, string protocol, EndPoint? address, string trouble);
}
