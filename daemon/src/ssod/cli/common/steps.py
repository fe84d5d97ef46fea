"""Records which changes were done and which one is running, for a correct report after an interruption."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field


@dataclass(frozen=True)
class ChangeStep:
    """A change: its description, and the command that shows whether it happened. If the change is one of many parts,
    `resume_command` does the rest.
    """

    description: str
    check_command: str
    resume_command: str = ""


@dataclass
class ChangeStepLog:
    """The changes of one run of `ssoctl`, in order."""

    done: list[ChangeStep] = field(default_factory=list)
    running: ChangeStep | None = None

    @contextmanager
    def track(self, step: ChangeStep) -> Iterator[None]:
        """Record the step when the context ends. After an ordinary exception, it was not done. After Ctrl-C, it may have been."""
        self.running = step
        try:
            yield
        except Exception:
            self.running = None
            raise
        self.running = None
        if not step.resume_command or step not in self.done:
            self.done.append(step)

    def interruption_report(self) -> list[str]:
        """The lines to print after an interruption."""
        lines = [f"done: {step.description}" for step in self.done]
        if self.running:
            lines.append(f"in progress, so perhaps done: {self.running.description}; check with: {self.running.check_command}")
        elif lines:
            lines.append("not done: the rest")
        else:
            lines.append("nothing was changed")
        last = self.running or (self.done[-1] if self.done else None)
        if last and last.resume_command:
            lines.append(f"to continue, run: {last.resume_command}")
        return lines
