using System.Globalization;
using Synod.Server.Development.Live;

namespace Synod.Server.Development;

/// <summary>
/// The terminal of <c>synod dev</c>: plain lines, and optionally a panel below them that is redrawn in place. Several
/// threads may use it. Errors of a closed terminal are ignored, because the nodes must still be stopped.
/// </summary>
internal sealed class DevScreen(TextWriter output)
{
    private const string EraseLine = "\e[K";
    private const string EraseBelow = "\e[J";

    private readonly Lock _gate = new();
    private string[] _events = [];
    private string? _panel;
    private bool _isPanelClosed;

    /// <summary>Prints a line, or adds it to the events of the panel.</summary>
    public void Say(string line)
    {
        lock (_gate)
        {
            if (_panel is null)
            {
                Write(line + output.NewLine);
                return;
            }
            var stamped = string.Create(CultureInfo.InvariantCulture, $"{DateTime.Now:HH:mm:ss}  {line}");
            _events = [.. _events.Append(stamped).TakeLast(LivePanel.EventsMax)];
        }
    }

    /// <summary>
    /// Draws the panel, given the recent events. The cursor returns to the line above it and stays visible. So the
    /// terminal stays usable even if this process is killed.
    /// </summary>
    public void Show(Func<IReadOnlyList<string>, IReadOnlyList<string>> draw)
    {
        lock (_gate)
        {
            var lines = draw(_events);
            var panel = "\r" + EraseLine + string.Concat(lines.Select(static line => $"\r\n{line}{EraseLine}"))
                + string.Create(CultureInfo.InvariantCulture, $"{EraseBelow}\e[{lines.Count}A\r");
            if (panel != _panel && !_isPanelClosed)
            {
                Write(_panel = panel);
            }
        }
    }

    /// <summary>Prints plain lines until the next panel, because the shell has written over the last one.</summary>
    public void ForgetPanel()
    {
        lock (_gate)
        {
            _panel = null;
        }
    }

    /// <summary>Removes the panel for good.</summary>
    public void ClosePanel()
    {
        lock (_gate)
        {
            Write(_panel is null ? "" : "\r" + EraseBelow);
            (_panel, _isPanelClosed) = (null, true);
        }
    }

    private void Write(string text)
    {
        try
        {
            output.Write(text);
        }
        catch (IOException)
        {
            // The terminal is closed. The logs of the nodes have all important lines.
        }
    }
}
