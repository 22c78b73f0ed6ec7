using System.ComponentModel;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Synod.Server.CommandLine;

namespace Synod.Server.Setup.Deploy;

/// <summary>The connection to a machine has failed, or a command on it.</summary>
internal sealed class RemoteException(string host, string reason, bool isUnreachable) : IOException($"{host}: {reason}")
{
    /// <summary>Whether ssh itself has failed.</summary>
    public bool IsUnreachable => isUnreachable;
}

/// <summary>
/// One shell of root on a machine, through the system's ssh. It holds the machine's lock, and so does each command that
/// it runs. So no second deployment begins while a step of a killed one goes on. The first failure ends the shell.
/// </summary>
internal sealed class RemoteShell : IAsyncDisposable
{
    private const string LockFile = "/run/synod-deploy.lock";
    private const int LockWaitSeconds = 20;
    private const int ExitCodeLocked = 75;
    private const int ExitCodeSsh = 255;
    private const int OutputCharactersMax = 1 << 20;

    /// <summary>The machine frees its lock after this silence, for example when the operator's laptop sleeps.</summary>
    private const int IdleSecondsMax = 60;

    /// <summary>So much of a file must arrive in that time. Otherwise a cut copy would keep the lock.</summary>
    private const int BlockBytes = 1 << 20;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(10);

    private readonly string _mark = RandomNumberGenerator.GetHexString(32);
    private readonly SemaphoreSlim _turn = new(1);
    private readonly PeriodicTimer _timer = new(HeartbeatInterval);
    private readonly Process _ssh;
    private readonly Task<string> _errors;
    private Task _heartbeats = Task.CompletedTask;

    private RemoteShell(string host)
    {
        Host = host;
        string[] arguments =
        [
            "-T", "-o", "ConnectTimeout=10", "-o", "ServerAliveInterval=5", "-o", "ServerAliveCountMax=4",
            "--", host, "sh",
        ];
        try
        {
            _ssh = Process.Start(new ProcessStartInfo("ssh", arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                StandardOutputEncoding = Encoding.UTF8,
                StandardErrorEncoding = Encoding.UTF8,
            })!;
        }
        catch (Win32Exception e)
        {
            throw new UserErrorException($"this needs the program ssh: {e.Message}", SynodCommandLine.ExitCodeFailure);
        }
        _errors = _ssh.StandardError.ReadToEndAsync();
    }

    public string Host { get; }

    /// <exception cref="RemoteException">The machine is unreachable or locked, or refuses sudo.</exception>
    public static async Task<RemoteShell> OpenAsync(string host)
    {
        var shell = new RemoteShell(host);
        // read takes no byte beyond its line, and fails on half a line. A file can therefore follow its command.
        var loop = $"cd /; umask 022; while printf '\\n%s\\n' {shell._mark} && line=$(timeout {IdleSecondsMax} "
            + "sh -c 'IFS= read -r line && printf %s \"$line\"'); do eval \"$line\" || exit 1; done";
        var locked = ShellWord.Line(
            "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "flock", "-w", $"{LockWaitSeconds}", "-E",
            $"{ExitCodeLocked}", LockFile, "sh", "-c", loop);
        try
        {
            await shell.SendAsync($"[ \"$(id -u)\" = 0 ] || set -- sudo -n; exec \"$@\" {locked}")
                .ConfigureAwait(false);
        }
        catch (RemoteException)
        {
            await shell.DisposeAsync().ConfigureAwait(false);
            throw;
        }
        shell._heartbeats = shell.KeepAliveAsync();
        return shell;
    }

    /// <summary>The machine collects the output, so that a broken connection does not end the line.</summary>
    public Task<string> RunAsync(string line) => SendAsync(
        $"if output=$({{ {line}; }} 2>&1 </dev/null); then printf %s \"$output\"; "
        + "else printf %s \"$output\" >&2; false; fi");

    public Task<string> RunAsync(IEnumerable<string[]> commands) =>
        RunAsync(string.Join(" && ", commands.Select(static words => ShellWord.Line(words))));

    /// <summary>Writes a file that only root can read.</summary>
    public Task WriteAsync(string path, Stream content)
    {
        var (file, length) = (ShellWord.ForSh(path), content.Length);
        var size = $"$(wc -c <{file})";
        // Unlike head, dd never reads beyond its count.
        var block = $"timeout {IdleSecondsMax} dd bs=64K count=$((end - {size})) iflag=fullblock,count_bytes "
            + $"status=none >>{file} && [ {size} = $end ] || {{ echo 'a copy has stalled or failed' >&2; exit 1; }}";
        return SendAsync(
            $"(umask 077 && mkdir -p \"$(dirname {file})\" && : >{file} "
            + $"&& for end in $(seq {BlockBytes} {BlockBytes} {length}) {length}; do {block}; done)",
            content);
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        _ssh.Kill();
        await _heartbeats.ConfigureAwait(false);
        await _ssh.WaitForExitAsync().ConfigureAwait(false);
        _ssh.Dispose();
        _turn.Dispose();
    }

    private async Task KeepAliveAsync()
    {
        try
        {
            while (await _timer.WaitForNextTickAsync().ConfigureAwait(false))
            {
                await SendAsync("true").ConfigureAwait(false);
            }
        }
        catch (RemoteException)
        {
            // The next command meets the same failure, and reports it.
        }
    }

    private async Task<string> SendAsync(string line, Stream? content = null)
    {
        if (line.AsSpan().ContainsAny('\n', '\0'))
        {
            throw new RemoteException(Host, "a name or path has a line break", isUnreachable: false);
        }
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            await WriteInputAsync(line, content).ConfigureAwait(false);
            return await ReadOutputAsync().ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task WriteInputAsync(string line, Stream? content)
    {
        var input = _ssh.StandardInput.BaseStream;
        var rest = content?.Length ?? 0;
        var buffer = new byte[Math.Min(rest, 1 << 16)];
        var block = Encoding.UTF8.GetBytes(line + "\n").AsMemory();
        while (true)
        {
            try
            {
                await input.WriteAsync(block).ConfigureAwait(false);
                await input.FlushAsync().ConfigureAwait(false);
            }
            catch (IOException)
            {
                throw await FailureAsync().ConfigureAwait(false);
            }
            if (rest == 0)
            {
                return;
            }
            // The shell would run any further byte, so a file that grows must not be sent to its end.
            block = buffer.AsMemory(0, (int)Math.Min(rest, buffer.Length));
            await content!.ReadExactlyAsync(block).ConfigureAwait(false);
            rest -= block.Length;
        }
    }

    private async Task<string> ReadOutputAsync()
    {
        var output = new StringBuilder();
        while (await _ssh.StandardOutput.ReadLineAsync().ConfigureAwait(false) is { } line)
        {
            if (line == _mark)
            {
                return output.ToString().TrimEnd('\n');
            }
            if (output.Append(line).Append('\n').Length > OutputCharactersMax)
            {
                throw new RemoteException(Host, "a command has printed too much", isUnreachable: false);
            }
        }
        throw await FailureAsync().ConfigureAwait(false);
    }

    private async Task<RemoteException> FailureAsync()
    {
        await _ssh.WaitForExitAsync().ConfigureAwait(false);
        var errors = (await _errors.ConfigureAwait(false)).Trim().TrimEnd('.');
        var reason = (_ssh.ExitCode, errors) switch
        {
            (ExitCodeLocked, _) => $"another deployment holds {LockFile}. Repeat this command when that has ended",
            (0, _) => $"its lock has ended, because this command was silent for {IdleSecondsMax} s; repeat it",
            (_, "") => $"its shell has ended with the exit code {_ssh.ExitCode}",
            _ when errors.Contains("sudo:", StringComparison.Ordinal) =>
                $"{errors}. Log in as root, or as a user whose sudo needs no password",
            _ => errors,
        };
        var printable = string.Concat(reason.Where(static c => c == '\n' || !char.IsControl(c)));
        return new RemoteException(Host, printable, _ssh.ExitCode == ExitCodeSsh);
    }
}
