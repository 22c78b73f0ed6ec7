using System.Text;

namespace Synod.Server.CommandLine;

/// <summary>The error stream of all commands. It applies <see cref="UrlSecrets"/> to each written string.</summary>
internal sealed class MaskingWriter(TextWriter inner) : TextWriter
{
    public override Encoding Encoding => inner.Encoding;

    public bool IsOfProcess => inner == Console.Error;

    public bool IsTerminal => IsOfProcess && !Console.IsErrorRedirected;

    public override void Write(char value) => inner.Write(value);

    public override void Write(string? value) => inner.Write(UrlSecrets.Mask(value ?? ""));

    public override void WriteLine(string? value) => inner.WriteLine(UrlSecrets.Mask(value ?? ""));

    public override void Flush() => inner.Flush();
}
