using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.Versioning;
using System.Text;
using System.Text.RegularExpressions;

namespace Synod.Server.Logging;

/// <summary>Writes each line to the Application log of Windows, because a service has no terminal.</summary>
[SupportedOSPlatform("windows")]
internal sealed partial class EventLogWriter : TextWriter
{
    /// <summary>Windows has this source and id for plain text. A new source would need an administrator.</summary>
    private const string Source = ".NET Runtime";
    private const int PlainText = 1000;

    /// <summary>Windows refuses an entry of 32 Ki characters.</summary>
    private const int EntryCharactersMax = 30_000;

    private readonly StringBuilder _line = new();

    public override Encoding Encoding => Encoding.Unicode;

    public override void Write(char value)
    {
        if (value == '\n')
        {
            WriteLine("");
        }
        else if (value != '\r' && _line.Length < EntryCharactersMax)
        {
            _line.Append(value);
        }
    }

    /// <summary>The text is one entry, also if it has a stack trace.</summary>
    public override void WriteLine(string? value)
    {
        var text = _line.Append(value).ToString(0, Math.Min(_line.Length, EntryCharactersMax));
        _line.Clear();
        try
        {
            EventLog.WriteEntry(Source, text, TypeOf(text), PlainText);
        }
        catch (Exception e) when (e is Win32Exception or InvalidOperationException)
        {
            throw new IOException(e.Message, e); // The node goes on without its log, as after a closed pipe.
        }
    }

    /// <summary>A line without a level is an error of the command line or of the settings.</summary>
    private static EventLogEntryType TypeOf(string line) => Level().Match(line).Groups[1].Value switch
    {
        "DEBUG" or "INFO" => EventLogEntryType.Information,
        "WARN" => EventLogEntryType.Warning,
        _ => EventLogEntryType.Error,
    };

    [GeneratedRegex(@"\b(DEBUG|INFO|WARN|ERROR|FATAL)\b")]
    private static partial Regex Level();
}
