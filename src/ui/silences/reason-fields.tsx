/** The fields of a silence or a plan for its reason, and for a name where nobody has signed in. */

interface Props {
  readonly comment: string;
  readonly setComment: (text: string) => void;
  readonly example: string;
  /** Empty: nobody has signed in. */
  readonly user: string;
  readonly typed: string;
  readonly setTyped: (text: string) => void;
}

export function WhyFields({ comment, setComment, example, user, typed, setTyped }: Props) {
  return (
    <>
      <label class="why">
        Comment
        <input
          class="field"
          value={comment}
          placeholder={example}
          onInput={({ currentTarget }) => setComment(currentTarget.value)}
        />
      </label>
      {user === "" && (
        <label class="why by">
          Author
          <input
            class="field"
            value={typed}
            placeholder="your name"
            autoComplete="username"
            onInput={({ currentTarget }) => setTyped(currentTarget.value)}
          />
        </label>
      )}
    </>
  );
}
