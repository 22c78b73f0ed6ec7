using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Synod.Server.Serving;

namespace Synod.Server.Logging;

/// <summary>Formats a log event as a line of text (<c>time LEVEL node message</c>) or as a JSON object.</summary>
internal static partial class LogLine
{
    private const string OriginalFormat = "{OriginalFormat}";

    /// <summary>Formats an event, without a line end.</summary>
    /// <param name="format">Text or JSON.</param>
    /// <param name="time">The time of the event.</param>
    /// <param name="level">The level.</param>
    /// <param name="node">The name of the node.</param>
    /// <param name="message">The message with its values.</param>
    /// <param name="state">The named values of the message, or null.</param>
    /// <param name="exception">An exception, or null.</param>
    public static string Write(
        LogFormat format, DateTimeOffset time, LogLevel level, string node, string message,
        IEnumerable<KeyValuePair<string, object?>>? state, Exception? exception) => format == LogFormat.Json
        ? WriteJson(time, level, node, message, state, exception)
        : WriteText(time, level, node, message, exception);

    /// <summary>
    /// Only an audit line has the field <c>action</c>. Other lines can quote a certificate, a peer or a library, and a
    /// search for actions must not find those.
    /// </summary>
    public static string WithoutAction(string text) => text.Replace("action=", "action%3D", StringComparison.Ordinal);

    private static string WriteText(
        DateTimeOffset time, LogLevel level, string node, string message, Exception? exception)
    {
        var line = new StringBuilder(128);
        line.Append(TimeText(time)).Append(' ').Append(LevelName(level)).Append(' ').Append(node).Append(' ');
        AppendEscaped(line, message);
        if (exception is not null)
        {
            line.Append(" error=\"");
            AppendEscaped(line, WithoutAction($"{exception.GetType().Name}: {exception.Message}"));
            line.Append('"');
            // Only a bug in Synod needs a stack trace; operators cannot use one.
            if (level == LogLevel.Critical)
            {
                line.Append('\n').Append(exception);
            }
        }
        return line.ToString();
    }

    private static string WriteJson(
        DateTimeOffset time, LogLevel level, string node, string message,
        IEnumerable<KeyValuePair<string, object?>>? state, Exception? exception)
    {
        using var stream = new MemoryStream(256);
        using (var json = new Utf8JsonWriter(stream))
        {
            json.WriteStartObject();
            json.WriteString("ts", TimeText(time));
            json.WriteString("level", LevelName(level).TrimEnd());
            json.WriteString("node", node);
            var values = state?.ToList() ?? [];
            var template = values.Find(value => value.Key == OriginalFormat).Value as string;
            json.WriteString("msg", template is null ? message : Sentence(template, values));
            var prose = Prose().Match(template ?? "").Groups["name"].Value;
            foreach (var (name, value) in values)
            {
                if (name != OriginalFormat && name != prose)
                {
                    WriteValue(json, name, value);
                }
            }
            if (exception is not null)
            {
                json.WriteString("error", level == LogLevel.Critical
                    ? exception.ToString()
                    : $"{exception.GetType().Name}: {exception.Message}");
            }
            json.WriteEndObject();
        }
        return Encoding.UTF8.GetString(stream.GetBuffer(), 0, (int)stream.Length);
    }

    /// <summary>The message without pairs of name and value, because these are separate fields.</summary>
    private static string Sentence(string template, List<KeyValuePair<string, object?>> values) =>
        Placeholder().Replace(NameAndValue().Replace(template, ""), placeholder => string.Format(
            CultureInfo.InvariantCulture, $"{{0{placeholder.Groups["format"].Value}}}",
            values.Find(value => value.Key == placeholder.Groups["name"].Value).Value));

    [GeneratedRegex("""\s?\w+="?\{\w+(:[^{}]+)?\}"?""")]
    private static partial Regex NameAndValue();

    /// <summary>An explanation at the end of a message is part of the message and no field.</summary>
    [GeneratedRegex("""(:|;) \{(?<name>\w+)\}$""")]
    private static partial Regex Prose();

    [GeneratedRegex("""\{(?<name>\w+)(?<format>:[^{}]+)?\}""")]
    private static partial Regex Placeholder();

    private static void WriteValue(Utf8JsonWriter json, string name, object? value)
    {
        switch (value)
        {
            case null:
                json.WriteNull(name);
                break;
            case bool truth:
                json.WriteBoolean(name, truth);
                break;
            case int or long or uint or ushort or short or byte:
                json.WriteNumber(name, Convert.ToInt64(value, CultureInfo.InvariantCulture));
                break;
            case double number when double.IsFinite(number):
                json.WriteNumber(name, number);
                break;
            case ulong number:
                json.WriteNumber(name, number);
                break;
            default:
                json.WriteString(name, Convert.ToString(value, CultureInfo.InvariantCulture));
                break;
        }
    }

    private static string TimeText(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private static string LevelName(LogLevel level) => level switch
    {
        LogLevel.Trace or LogLevel.Debug => "DEBUG",
        LogLevel.Information => "INFO ",
        LogLevel.Warning => "WARN ",
        LogLevel.Error => "ERROR",
        _ => "FATAL",
    };

    // A message can contain text from clients. A line feed in it must not look like a second event.
    private static void AppendEscaped(StringBuilder line, string text)
    {
        foreach (var c in text)
        {
            if (char.IsControl(c))
            {
                line.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
            }
            else
            {
                line.Append(c);
            }
        }
    }
}
