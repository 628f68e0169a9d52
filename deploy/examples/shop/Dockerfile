FROM python:3.13-slim
WORKDIR /app
COPY requirements.txt .
RUN python3 -m pip install --no-cache-dir -r requirements.txt
COPY --chown=nobody app/ .
USER nobody
# Gunicorn needs a home directory. With its temporary files in memory, it also starts on a full disk.
ENV HOME=/tmp
CMD ["python3", "-m", "gunicorn", "--preload", "--worker-tmp-dir", "/dev/shm", "--threads", "8", "--bind", "0.0.0.0:8000", "web:app"]
