using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Synod.Server.Serving;
using Synod.Transport.Tls;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Synod.Server.CommandLine;

/// <summary>Reads and writes small files that operators keep. Each failure is one line for the operator.</summary>
internal static class UserFiles
{
    /// <summary>Settings are far shorter. A wrong path can name a backup or a device without an end.</summary>
    private const int TextCharactersMax = 1 << 20;

    public static T Use<T>(Func<T> work)
    {
        try
        {
            return work();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException
            or ArgumentException or TlsFileException)
        {
            throw new UserErrorException(e.Message, SynodCommandLine.ExitCodeFailure);
        }
    }

    public static void Use(Action work) => Use(() =>
    {
        work();
        return true;
    });

    /// <exception cref="IOException">The file is unreadable, or too long.</exception>
    public static string ReadText(string path)
    {
        using var reader = new StreamReader(path);
        var text = new char[TextCharactersMax + 1];
        var length = reader.ReadBlock(text);
        return length <= TextCharactersMax
            ? new string(text, 0, length)
            : throw new IOException($"{path} has more than {TextCharactersMax} characters");
    }

    /// <summary>Reads a file in the notation of <c>--config-file</c>.</summary>
    public static Dictionary<string, string> ReadSettings(string path) =>
        ParseSettings(Use(() => ReadText(path)), path);

    public static Dictionary<string, string> ParseSettings(string content, string path)
    {
        Dictionary<string, string> values = new(StringComparer.Ordinal);
        try
        {
            foreach (var (name, text, _) in SettingsFile.Read(content, out _))
            {
                if (text is null || values.ContainsKey(name))
                {
                    throw new FormatException($"must have one text for {name}");
                }
                values[name] = text.Trim();
            }
        }
        catch (FormatException e)
        {
            throw new UserErrorException([$"{path} {e.Message}"]);
        }
        return values;
    }

    public static void WriteSettings(string path, string comment, IEnumerable<KeyValuePair<string, string>> values) =>
        Write(path, TextOf(comment, values));

    public static string TextOf(string comment, IEnumerable<KeyValuePair<string, string>> values)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var yaml = new Emitter(text, new EmitterSettings().WithNewLine("\n"));
        yaml.Emit(new StreamStart());
        yaml.Emit(new DocumentStart());
        yaml.Emit(new MappingStart());
        foreach (var (name, value) in values)
        {
            yaml.Emit(new Scalar(name));
            // Without quotes, a reader would take the text null for a missing value.
            yaml.Emit(new Scalar(
                AnchorName.Empty, TagName.Empty, value, ScalarStyle.SingleQuoted, isPlainImplicit: true,
                isQuotedImplicit: true));
        }
        yaml.Emit(new MappingEnd());
        yaml.Emit(new DocumentEnd(isImplicit: true));
        yaml.Emit(new StreamEnd());
        return $"# {comment}\n{text}";
    }

    /// <summary>Replaces a file in one step. Only its owner can read it.</summary>
    public static void Write(string path, string text) => Write(path, Encoding.UTF8.GetBytes(text));

    public static void Write(string path, byte[] content) => Use(() =>
    {
        PrivateFiles.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        using (var file = PrivateFiles.Open(path + ".new", FileMode.Create))
        {
            file.Write(content);
        }
        File.Move(path + ".new", path, overwrite: true);
    });

    public static void CopyInto(string folder, params IEnumerable<string> files)
    {
        foreach (var file in files)
        {
            Write(Path.Combine(folder, Path.GetFileName(file)), Use(() => File.ReadAllBytes(file)));
        }
    }
}
