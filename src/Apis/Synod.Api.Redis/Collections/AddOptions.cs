using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Collections;

/// <summary>The options of ZADD.</summary>
internal struct AddOptions
{
    private bool _onlyNew;
    private bool _onlyExisting;
    private bool _onlyGreater;
    private bool _onlyLess;

    /// <summary>CH: the answer counts changed members too.</summary>
    public bool CountsChanged { get; private set; }

    /// <summary>INCR: the score is added to the member's current score, and the answer is the sum.</summary>
    public bool Increments { get; private set; }

    /// <summary>The first argument after the options.</summary>
    public int First { get; private set; }

    /// <summary>Reads the options and checks all scores.</summary>
    public static bool TryRead(Arguments arguments, out AddOptions options, out string error)
    {
        options = new AddOptions { First = 2 };
        while (options.First < arguments.Count && options.TryReadWord(arguments))
        {
            options.First++;
        }
        var rest = arguments.Count - options.First;
        error = rest == 0 || rest % 2 != 0 ? Errors.Syntax
            : options._onlyNew && options._onlyExisting
                ? "ERR XX and NX options at the same time are not compatible"
            : (options._onlyGreater && options._onlyLess)
                || (options._onlyNew && (options._onlyGreater || options._onlyLess))
                ? "ERR GT, LT, and/or NX options at the same time are not compatible"
            : options.Increments && rest > 2 ? "ERR INCR option supports a single increment-element pair" : "";
        for (var i = options.First; i < arguments.Count && error.Length == 0; i += 2)
        {
            error = Numbers.TryRead(arguments[i], out double _) ? "" : Errors.NoFloat;
        }
        return error.Length == 0;
    }

    /// <summary>Whether the options allow a new score for a member.</summary>
    /// <param name="old">The member's current score, or null if the set does not contain it.</param>
    /// <param name="score">The new score.</param>
    public readonly bool Allows(double? old, double score) => old is not { } current
        ? !_onlyExisting
        : !_onlyNew && !(_onlyGreater && score <= current) && !(_onlyLess && score >= current);

    private bool TryReadWord(Arguments arguments)
    {
        var word = arguments[First];
        return Is(word, "NX"u8) ? _onlyNew = true
            : Is(word, "XX"u8) ? _onlyExisting = true
            : Is(word, "GT"u8) ? _onlyGreater = true
            : Is(word, "LT"u8) ? _onlyLess = true
            : Is(word, "CH"u8) ? CountsChanged = true
            : Is(word, "INCR"u8) && (Increments = true);

        static bool Is(ReadOnlySpan<byte> word, ReadOnlySpan<byte> option) =>
            System.Text.Ascii.EqualsIgnoreCase(word, option);
    }
}
