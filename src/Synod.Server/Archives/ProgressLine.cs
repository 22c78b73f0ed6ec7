using System.Diagnostics;
using System.Globalization;
using Synod.Server.CommandLine;

namespace Synod.Server.Archives;

/// <summary>Shows the progress of a long copy: a bar on a terminal, and otherwise a line from time to time.</summary>
internal sealed class ProgressLine(TextWriter output) : IDisposable
{
    private const int BarWidth = 24;
    private const int LineWidth = 79;
    private const double MegaByte = 1_000_000;

    private readonly bool _isTerminal = output is MaskingWriter { IsTerminal: true };
    private long _began = Stopwatch.GetTimestamp();
    private long _shown = Stopwatch.GetTimestamp();
    private bool _hasBar;

    public static string Size(long bytes) => bytes < MegaByte
        ? string.Create(CultureInfo.InvariantCulture, $"{bytes / 1000.0:F1} kB")
        : string.Create(CultureInfo.InvariantCulture, $"{bytes / MegaByte:F1} MB");

    /// <summary>Shows the progress, unless it was shown a moment ago.</summary>
    /// <param name="step">What is being done.</param>
    /// <param name="bytes">The bytes so far.</param>
    /// <param name="bytesExpected">All bytes. An estimate can be too low.</param>
    public void Show(string step, long bytes, long bytesExpected)
    {
        if (Stopwatch.GetElapsedTime(_shown).TotalSeconds < (_isTerminal ? 0.1 : 5))
        {
            return;
        }
        _shown = Stopwatch.GetTimestamp();
        var share = Math.Min(0.99, (double)bytes / Math.Max(1, bytesExpected));
        var rate = (long)(bytes / Stopwatch.GetElapsedTime(_began).TotalSeconds);
        var text = string.Create(CultureInfo.InvariantCulture, $"{share * 100,2:F0} %, {Size(rate)}/s, {step}");
        if (_isTerminal)
        {
            _hasBar = true;
            var bar = new string('#', (int)(share * BarWidth)).PadRight(BarWidth, '.');
            output.Write($"\r[{bar}] {text}".PadRight(LineWidth)[..LineWidth]);
        }
        else
        {
            output.WriteLine(text);
        }
    }

    /// <summary>Says why the copy begins again, and resets its measured rate.</summary>
    public void Restart(string reason)
    {
        RemoveBar();
        output.WriteLine(reason);
        _began = Stopwatch.GetTimestamp();
    }

    /// <summary>Removes the bar, so that the next text begins on an empty line.</summary>
    public void Dispose() => RemoveBar();

    private void RemoveBar() => output.Write(_hasBar ? "\r".PadRight(LineWidth) + "\r" : "");
}
