using System.Security.Cryptography;
using System.Text;
using Synod.Hosting;
using Synod.Hosting.Security;

namespace Synod.Server.CommandLine;

/// <summary>The sources of a password that keep it out of the list of processes.</summary>
internal static class Passwords
{
    private const int RandomDigits = 32;
    private const int CharactersMax = 1024;

    public static string Create() => RandomNumberGenerator.GetHexString(RandomDigits, lowercase: true);

    /// <summary>Reads the only line of a file.</summary>
    /// <exception cref="UserErrorException">The file is unreadable, or has no valid password.</exception>
    public static string Read(string file)
    {
        var password = UserFiles.Use(() =>
        {
            using var reader = new StreamReader(UserPath.Resolve(file));
            var text = new char[CharactersMax];
            return new string(text, 0, reader.ReadBlock(text)).TrimEnd('\r', '\n');
        });
        var problem = password.Contains('\uFFFD', StringComparison.Ordinal) ? "save it as UTF-8"
            : password != password.Trim() ? "remove the white space around the password"
            : AuthenticationStart.ProblemOf(password);
        if (problem is not null)
        {
            throw new UserErrorException([$"{file}: {problem}"]);
        }
        return password;
    }

    /// <summary>Asks at the terminal, without an echo.</summary>
    /// <exception cref="UserErrorException">There is no terminal.</exception>
    public static string Ask(string user, TextWriter error)
    {
        if (Console.IsInputRedirected || error is not MaskingWriter { IsOfProcess: true })
        {
            throw new UserErrorException(
                ["a login needs both a user and a password; without a terminal, set SYNOD_USER=NAME:PASSWORD"]);
        }
        _ = Console.KeyAvailable; // It turns the echo off. Otherwise keys right after the question would show.
        error.Write($"Password of {user}: ");
        var password = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace)
            {
                password.Length = Math.Max(0, password.Length - 1);
            }
            else if (!char.IsControl(key.KeyChar) && password.Length < CharactersMax)
            {
                password.Append(key.KeyChar);
            }
        }
        error.WriteLine();
        return password.ToString();
    }
}
